// The logs and the spans that have some words, each under a histogram of their times.

import * as api from './api.js';
import {Chart} from './chart.js';
import {h, show} from './dom.js';
import * as format from './format.js';
import {LOG_COLUMNS, empty, failure, notes, panel, rowLine} from './parts.js';
import {periodOf, timeText} from './period.js';
import {link} from './route.js';
import {conditionOf, excerptsOf, marker, searchedText, termsOf} from './words.js';

const PAGE_ROWS = 100;
const BARS = 60;

/** The lowest severity of each level. */
export const LEVELS = [
  ['', 'all'],
  ['9', 'info and above'],
  ['13', 'warnings and errors'],
  ['17', 'errors'],
];

const LOGS = {
  view: 'logs',
  noun: 'log record',
  time: 'event_time',
  severity: 'severity',
  shown: 'service_name, severity_text, body, event_name',
  entries: 'map_entries(attributes)',
  columns: LOG_COLUMNS,
  columnsAsSql: 'service_name, severity_text, body, trace_id, attributes',
};

const SPAN_SEVERITY = 'if(status_code = 2, 17, 9)';
const SPAN_STATUS = "case status_code when 1 then 'ok' when 2 then 'error' end";

const SPANS = {
  view: 'traces',
  noun: 'span',
  time: 'start_time',
  severity: SPAN_SEVERITY,
  shown: `service_name, ${SPAN_STATUS}, name, status_message`,
  entries: 'list_concat(map_entries(attributes), flatten(list_transform(events, lambda v: map_entries(v.attributes))))',
  columns: `start_time as time, 'traces' as signal, tenant, service_name as service, ${SPAN_SEVERITY} as severity,
    ${SPAN_STATUS} as severity_text, concat_ws(': ', name, nullif(status_message, '')) as text,
    trace_id, span_id, batch_id, attributes, events, resource`,
  columnsAsSql: 'service_name, name, duration_ms, status_code, status_message, trace_id, attributes, events',
};

/** The `from` and `where` of a search. `until` is a time as text. */
function matching(source, {terms, service, level, period}, until = timeText(period.last)) {
  const filters = [
    `${source.time} between '${timeText(period.start)}' and ${api.literal(until)}`,
    service && `service_name = ${api.literal(service)}`,
    level && LEVELS.some(([each]) => each === level) && `${source.severity} >= ${level}`,
  ];
  const rows = `from ${source.view}\nwhere ${filters.filter(Boolean).join(' and ')}`;
  return terms.length === 0
    ? rows
    : `from (select *, ${source.entries} as entries,\n  ${searchedText(source.shown)} as searched\n${rows})\n` +
        `where ${terms.map(conditionOf).join('\n  and ')}`;
}

/** The page after the rows `shown`. Rows of one time have a fixed order, so a page may end among them. */
function fetchPage(source, search, shown, signal) {
  const until = shown.at(-1)?.time;
  return api.query(
    `select ${source.columns} ${matching(source, search, until)}
     order by ${source.time} desc, batch_id, text, span_id, trace_id, hash(attributes, resource)
     limit ${PAGE_ROWS} offset ${shown.filter(row => row.time === until).length}`,
    signal,
  );
}

async function find(source, search, signal) {
  const {step, period} = search;
  const [page, bars] = await Promise.all([
    fetchPage(source, search, [], signal),
    api.query(
      `select floor(least(epoch(${source.time}), ${period.end}) / ${step}) as bar, count(*) as records,
              count(*) filter (${source.severity} >= 17) as errors ${matching(source, search)} group by all`,
      signal,
    ),
  ]);
  return {source, page, bars: bars.rows, total: bars.rows.reduce((sum, bar) => sum + bar.records, 0)};
}

export async function showMatches(root, filter, visit) {
  const period = await periodOf(filter, visit.signal);
  const step = Math.max(1, Math.ceil((period.end - period.start) / BARS));
  const search = {...filter, terms: termsOf(filter.words), period, step};
  const results = await Promise.all([LOGS, SPANS].map(source => find(source, search, visit.signal)));
  const found = results.filter(({page}) => page.rows.length > 0);
  const sections = found.map(({source}) => h('', {'data-signal': source.view}));
  const jump = ({source, total}, index) =>
    h('button.small', {onclick: () => sections[index].scrollIntoView()}, format.plural(total, source.noun));
  const onPeriod = (from, to) => (location.hash = link('find', {...filter, from: timeText(from), to: timeText(to)}));
  show(
    root,
    notes(...results.map(({page}) => page)),
    h(
      '.actions',
      found.length > 1 && found.map(jump),
      h('span.muted', `${timeText(period.start)} to ${timeText(period.end)} UTC.`),
      found.length > 0 && h('span.muted', 'Drag on a chart to choose a time.'),
    ),
    sections,
    found.length === 0 &&
      empty(
        'No log record or span matches',
        'Each word, or "phrase in quotes", must be in the service, level, text, status or exception of a row. ',
        ['For an attribute, write ', h('code', 'key=value'), ' or ', h('code', 'key:part')],
        [', and for any attribute ', h('code', '*:part'), '. ', sqlLink(LOGS, search)],
      ),
  );
  found.forEach((result, index) => {
    const plot = showRows(sections[index], result, search, visit);
    drawBars(new Chart(plot, visit, {hasBars: true, onPeriod}), result, search);
  });
}

function sqlLink(source, search) {
  const {time, columnsAsSql} = source;
  const sql = `select ${time}, ${columnsAsSql}\n${matching(source, search)}\norder by ${time} desc limit ${PAGE_ROWS}`;
  return h('a.button.small', {href: link('sql', {sql})}, 'Open as SQL');
}

/** Returns the element for the chart. */
function showRows(root, {source, page, total}, search, visit) {
  const [title, plot, lines, trouble] = [h('h2'), h('.chart'), h('.rows'), h('')];
  const older = h('button', {type: 'button'}, 'Show older');
  const mark = marker(search.terms);
  const shown = [];
  const add = ({rows}) => {
    shown.push(...rows);
    lines.append(...rows.map(row => rowLine(row, {mark, excerpts: excerptsOf(row, search.terms)})));
    older.hidden = rows.length === 0 || (shown.length >= total && rows.length < PAGE_ROWS);
    const cut = total > shown.length && `, of which the newest ${format.count(shown.length)} are shown`;
    show(title, format.plural(Math.max(total, shown.length), source.noun), cut);
  };
  const addOlder = async () => {
    const next = await fetchPage(source, search, shown, visit.signal);
    add(next);
    show(trouble, notes(next));
  };
  older.onclick = async () => {
    older.disabled = true;
    await visit.attempt(addOlder, error => show(trouble, failure(error)));
    older.disabled = false;
  };
  add(page);
  show(root, panel(null, h('.actions.apart', title, sqlLink(source, search)), plot, lines, h('', trouble, older)));
  return plot;
}

function drawBars(chart, {source, bars}, {period, step}) {
  const byBar = new Map(bars.map(row => [row.bar, row]));
  const first = Math.floor(period.start / step);
  const all = Array.from({length: Math.max(2, Math.floor(period.end / step) - first + 1)}, (_, index) => first + index);
  const series = (label, column, color) => ({label, color, values: all.map(bar => byBar.get(bar)?.[column] ?? 0)});
  chart.draw(
    all.map(bar => bar * step),
    [series(`${source.noun}s`, 'records', 'in-flight'), series('errors', 'errors', 'rejected')],
  );
}
