// "Where is my data?": the way of one batch, or the spans, logs and batches of one trace.

import * as api from './api.js';
import {h, patch, show} from './dom.js';
import * as format from './format.js';
import {
  badge,
  empty,
  facts,
  failure,
  field,
  form,
  heading,
  idLink,
  panel,
  rowLine,
  table,
  tenantLink,
} from './parts.js';
import {link} from './route.js';
import {MAX_SPANS, fetchSpans, waterfall} from './waterfall.js';

const REFRESH_MILLIS = 2000;
const MAX_LOGS = 200;
const MAX_BATCHES = 5;
const NEWEST_BATCHES = 15;

const STATES = {
  WAL_WRITTEN: ['in the WAL', 'warn'],
  HANDED_OFF: ['sent', 'warn'],
  STORED: ['stored', 'ok'],
  FAILED: ['dead letter', 'bad'],
  SKIPPED: ['skipped', 'bad'],
};

const stateBadge = state => badge(...(STATES[state] ?? [state.toLowerCase().replaceAll('_', ' ')]));

/** The trace id in an id, a UUID or a `traceparent` header; undefined for other texts. */
function traceIdOf(text) {
  const digits =
    text.match(/^[0-9a-f]{2}-([0-9a-f]{32})-[0-9a-f]{16}-[0-9a-f]{2}$/i)?.[1] ??
    (/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i.test(text) ? text.replaceAll('-', '') : text);
  return /^([0-9a-f]{16}){1,2}$/i.test(digits) ? digits.toLowerCase().padStart(32, '0') : undefined;
}

export function openFind(root, {id = ''}, visit) {
  const result = h('.stack', h('p.muted', 'Looking …'));
  const input = h('input', {name: 'id', value: id, spellcheck: 'false', autocomplete: 'off'});
  show(
    root,
    heading('Where is my data?', 'Follow a batch or a trace from its arrival to the disk.'),
    form(
      values => (location.hash = link('find', {id: values.id.trim()})),
      field('Batch id, trace id or traceparent', input),
      h('button.primary', 'Find'),
    ),
    result,
  );
  const failed = error => patch(result, failure(error));
  const traceId = traceIdOf(id);
  if (traceId) {
    visit.attempt(async () => patch(result, await trace(traceId, visit)), failed);
  } else {
    const look = id ? () => batch(id, visit) : () => newestBatches(visit);
    visit.every(REFRESH_MILLIS, async () => patch(result, await look()), failed);
  }
}

async function newestBatches(visit) {
  if (!visit.flow.has.batches) {
    return empty('This node keeps no batches', 'Open the console of an ingest node to look up a batch.');
  }
  const {batches} = await api.get('batches', {limit: NEWEST_BATCHES}, visit.signal);
  return batches.length === 0
    ? empty('No batches yet', 'The ', h('a', {href: link('flow')}, 'flow'), ' shows how to send a first row.')
    : panel(
        'Newest batches',
        table(
          [
            ['Batch', each => idLink(each.batch_id)],
            ['State', each => stateBadge(each.state)],
            ['Tenant', each => tenantLink(each.tenant)],
            ['Signal', each => each.signal],
            ['Arrived', each => format.time(each.arrival)],
            ['Rows', each => format.count(each.rows), 'number'],
            ['Duplicates', each => format.count(each.duplicates), 'number'],
          ],
          batches,
          each => each.batch_id,
        ),
      );
}

async function batch(id, visit) {
  const found = await api.get(`batches/${encodeURIComponent(id)}`, {}, visit.signal);
  const sql = `select * from ${found.signal} where batch_id = ${api.literal(found.batch_id)} limit 100`;
  return panel(
    ['Batch ', h('span.id', found.batch_id), stateBadge(found.state)],
    steps(found),
    found.failure &&
      h('p.note.bad', found.failure.message, ' ', h('a', {href: link('rejects')}, 'Show the dead letters')),
    facts([
      ['Tenant', tenantLink(found.tenant)],
      [
        'Rows',
        [
          `${format.count(found.rows)} of ${found.signal}, `,
          `${format.plural(found.duplicates, 'duplicate')} among them. `,
          visit.flow.has.storage && h('a', {href: link('sql', {sql})}, 'Show them'),
        ],
      ],
      ['Times of the rows', `${format.time(found.min_time)} to ${format.time(found.max_time)}`],
      ['Place in the WAL', `node ${found.node}, segment ${found.segment}, offset ${format.count(found.offset)}`],
      ...found.sources.map(each => [
        'Kafka',
        `${each.topic}, partition ${each.partition}, offsets ${each.first} to ${each.last}`,
      ]),
      ...Object.entries(found.outputs ?? {}).map(([name, {state, failure: why}]) => [
        `Output ${name}`,
        [stateBadge(state), ' ', why?.message],
      ]),
    ]),
  );
}

function steps({times, state, archived_at: archived}) {
  const step = (title, at, isDone = Boolean(at)) =>
    h(`li.${isDone ? 'done' : ''}`, h('b', title), h('small', at ? format.time(at) : isDone ? 'yes' : 'not yet'));
  return h(
    'ol.steps',
    step('Arrived and synced', times.WAL_WRITTEN, true),
    step('Sent', times.HANDED_OFF, state !== 'WAL_WRITTEN'),
    state === 'FAILED'
      ? h('li.failed', h('b', 'Rejected'), h('small', format.time(times.FAILED)))
      : step('Stored', times.STORED, state === 'STORED'),
    step('Archived', archived),
  );
}

async function trace(traceId, visit) {
  if (!visit.flow.has.storage) {
    return empty('This node has no storage', 'Open the console of a storage node to look up a trace.');
  }
  const spans = await fetchSpans(traceId, visit.signal);
  const {rows: logs} = await api.query(
    `
    select event_time as time, 'logs' as signal, tenant, service_name as service, severity, severity_text,
           body as text, batch_id, attributes
    from logs where trace_id = ${api.literal(traceId)} order by event_time limit ${MAX_LOGS}`,
    visit.signal,
  );
  if (spans.length + logs.length === 0) {
    return empty(
      'Storage has no row of this trace',
      'It may still wait in the ',
      h('a', {href: link('backlog')}, 'backlog'),
      ', or be among the ',
      h('a', {href: link('rejects')}, 'rejects'),
      '.',
    );
  }
  const ids = [...new Set([...spans, ...logs].map(row => row.batch_id))];
  const shown = visit.flow.has.batches ? ids.slice(0, MAX_BATCHES) : [];
  const counted = (rows, limit, noun) =>
    `${rows.length === limit ? 'The first ' : ''}${format.plural(rows.length, noun)}`;
  return [
    spans.length > 0 && panel(counted(spans, MAX_SPANS, 'span'), waterfall(spans)),
    logs.length > 0 &&
      panel(
        counted(logs, MAX_LOGS, 'log record'),
        logs.map(row => rowLine(row)),
      ),
    await Promise.all(shown.map(id => batch(id, visit).catch(error => panel(['Batch ', idLink(id)], failure(error))))),
    ids.length > shown.length &&
      panel(
        'Further batches',
        ids.slice(shown.length).map(id => h('p', idLink(id))),
      ),
  ];
}
