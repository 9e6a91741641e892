// The spans and logs of one trace. The node first finds their time, so that each query reads only a few files.

import * as api from './api.js';
import {h, show} from './dom.js';
import * as format from './format.js';
import {LOG_COLUMNS, empty, notes, panel, rowLine} from './parts.js';
import {secondsOf} from './period.js';
import {link} from './route.js';
import {SPAN_COLUMNS, waterfall} from './waterfall.js';

const MAX_SPANS = 1000;
const MAX_LOGS = 200;

export const asWords = words => h('a', {href: link('find', {words})}, 'Search the logs and spans for this text');

/** Returns the answers to all steps of the search. */
async function locate(root, {traceId, from, to, at, whole}, signal) {
  const second = text => text && Math.floor(secondsOf(text));
  const asked = {id: traceId, from: second(from), to: to && second(to) + 1, near: second(at), whole};
  const steps = [await api.post('trace', '', asked, signal)];
  while (steps.at(-1).next) {
    show(root, h('p.muted', {role: 'status'}, `Searching ${steps.at(-1).searched}. From and To shorten the search.`));
    steps.push(await api.post('trace', '', {...asked, next: steps.at(-1).next}, signal));
  }
  return steps;
}

/** The oldest rows of what the steps have found. */
async function fetchRows(found, statementOf, limit, signal) {
  const all = {rows: [], warnings: []};
  for (const {where} of found.toSorted((a, b) => a.from - b.from)) {
    if (all.rows.length < limit) {
      const {rows, warnings} = await api.query(`${statementOf(where)} limit ${limit - all.rows.length}`, signal);
      all.rows.push(...rows);
      all.warnings.push(...warnings);
    }
  }
  return all;
}

/** Returns the ids of the trace's batches, and whether it may have further ones. */
export async function showTrace(root, asked, {signal}) {
  const {id, span, whole} = asked;
  const steps = await locate(root, asked, signal);
  const ofSpans = where => `select ${SPAN_COLUMNS} from traces where ${where} order by start_time`;
  const ofLogs = where => `select ${LOG_COLUMNS} from logs where ${where} order by event_time`;
  const spans = await fetchRows(steps.flatMap(step => step.spans), ofSpans, MAX_SPANS, signal);
  const logs = await fetchRows(steps.flatMap(step => step.logs), ofLogs, MAX_LOGS, signal);
  const {searched, is_partial: isPartial} = steps.at(-1);
  const all = [...spans.rows, ...logs.rows];
  const warnings = notes(...steps, spans, logs);
  const further = !whole && h('a', {href: link('find', {id, span, whole: true})}, 'Search all time');
  const counted = ({rows}, limit, noun) =>
    `${rows.length === limit ? 'The first ' : ''}${format.plural(rows.length, noun)}`;
  show(
    root,
    warnings,
    all.length === 0
      ? empty(
          `Storage has no row of this trace ${searched}`,
          ['It may still wait in the ', h('a', {href: link('backlog')}, 'backlog')],
          [', or be among the ', h('a', {href: link('rejects')}, 'rejects'), '. '],
          ['A sampler or a rule may also have left it out. ', asWords(id), '.'],
        )
      : isPartial && h('p.muted', `These are the trace's rows ${searched}. `, further),
    spans.rows.length > 0 && panel(counted(spans, MAX_SPANS, 'span'), waterfall(spans.rows, span)),
    logs.rows.length > 0 &&
      panel(
        counted(logs, MAX_LOGS, 'log record'),
        logs.rows.map(row => rowLine(row)),
      ),
  );
  const isCut = spans.rows.length === MAX_SPANS || logs.rows.length === MAX_LOGS || warnings.length > 0;
  return {batches: [...new Set(all.map(row => row.batch_id))], isCut};
}
