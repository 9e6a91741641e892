// The logs that have some words, under a histogram of their times.

import * as api from './api.js';
import {Chart} from './chart.js';
import {h, show} from './dom.js';
import * as format from './format.js';
import {LOG_COLUMNS, empty, notes, panel, rowLine} from './parts.js';
import {link} from './route.js';

const MAX_LOGS = 100;
const BARS = 60;

/** Seconds, with their names. The first is the default. */
export const RANGES = [
  ['3600', 'last hour'],
  ['900', 'last 15 minutes'],
  ['21600', 'last 6 hours'],
  ['86400', 'last day'],
  ['604800', 'last 7 days'],
];

/** The lowest severity of each level. */
export const LEVELS = [
  ['', 'all'],
  ['9', 'info and above'],
  ['13', 'warnings and errors'],
  ['17', 'errors'],
];

const SEARCHED = "lower(array_to_string([body, event_name] || map_values(attributes) || map_values(resource), ' '))";

/** A value of the URL counts only if it is one of the options. */
const chosen = (value, options) => (options.some(([each]) => each === value) ? value : options[0][0]);

/** Each word must occur in the record, in any case. Words in double quotes must occur together. */
function conditionOf({words = '', service, level}, seconds) {
  const parts = [...words.matchAll(/"([^"]+)"|\S+/g)].map(([word, phrase]) => phrase ?? word);
  return [
    // A sender's clock may be a little ahead.
    `event_time between now() - interval '${seconds / 60} minutes' and now() + interval '1 minute'`,
    service && `service_name = ${api.literal(service)}`,
    chosen(level, LEVELS) && `severity >= ${level}`,
    ...parts.map(part => `contains(${SEARCHED}, lower(${api.literal(part)}))`),
  ]
    .filter(Boolean)
    .join('\n  and ');
}

export async function showLogs(root, filter, visit) {
  const seconds = Number(chosen(filter.range, RANGES));
  const step = seconds / BARS;
  const rest = `from logs\nwhere ${conditionOf(filter, seconds)}`;
  const newest = `${rest}\norder by event_time desc limit ${MAX_LOGS}`;
  const [logs, bars] = await Promise.all([
    api.query(`select ${LOG_COLUMNS} ${newest}`, visit.signal),
    api.query(
      `select floor(epoch(now()) / ${step}) as last, floor(least(epoch(event_time), epoch(now())) / ${step}) as bar,
              count(*) as records, count(*) filter (severity >= 17) as errors ${rest} group by all`,
      visit.signal,
    ),
  ]);
  const sql = `select event_time, service_name, severity_text, body, trace_id, attributes\n${newest}`;
  const toSql = h('a.button.small', {href: link('sql', {sql})}, 'Open as SQL');
  if (logs.rows.length === 0 || bars.rows.length === 0) {
    const advice = 'Each word, or "phrase in quotes", must be in the body, an attribute or the resource. ';
    show(root, notes(logs), empty('No log record matches', advice, toSql));
    return;
  }
  const total = bars.rows.reduce((sum, bar) => sum + bar.records, 0);
  const cut = total > logs.rows.length ? `, of which the newest ${logs.rows.length} are shown` : '';
  const plot = h('.chart');
  show(
    root,
    notes(logs),
    panel(
      null,
      h('.actions.apart', h('h2', format.plural(total, 'log record'), cut), toSql),
      plot,
      h(
        '.rows',
        logs.rows.map(row => rowLine(row)),
      ),
    ),
  );
  drawBars(new Chart(plot, visit, {hasBars: true}), bars.rows, step);
}

function drawBars(chart, rows, step) {
  const byBar = new Map(rows.map(row => [row.bar, row]));
  const all = Array.from({length: BARS + 1}, (_, index) => rows[0].last - BARS + index);
  const series = (label, color) => ({label, color, values: all.map(bar => byBar.get(bar)?.[label] ?? 0)});
  chart.draw(
    all.map(bar => bar * step),
    [series('records', 'in-flight'), series('errors', 'rejected')],
  );
}
