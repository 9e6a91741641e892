// Finds the rows of a search in one view, from the newest slice of time to the oldest.
//
// A slice has up to about two million rows. Rows that arrive in a slice after its turn appear in the next search.
//
// In a lake, the files of one slice must fit into `lake.query_cache_bytes`. A file counts for all time between its
// oldest and its newest row, so a sender whose clock is wrong by hours needs a cache for as many hours of rows.

import * as api from './api.js';
import {LOG_COLUMNS} from './parts.js';
import {endText, timeText} from './period.js';
import {conditionOf, exclusionOf, hintOf, valuesOf} from './words.js';

export const PAGE_ROWS = 100;

/** To sort more rows with all their columns takes longer than a query for the time of a page's last row. */
const MAX_SORTED_ROWS = 2000;

/** The lowest severity of each level. */
export const LEVELS = [
  ['', 'all'],
  ['9', 'info and above'],
  ['13', 'warnings and errors'],
  ['17', 'errors'],
];

export const LOGS = {
  view: 'logs',
  noun: 'log record',
  time: 'event_time',
  severity: 'severity',
  shown: 'service_name, severity_text, body, event_name',
  entries: 'map_entries(attributes)',
  text: 'body',
  texts: ['body', valuesOf('attributes')],
  names: ['service_name', 'severity_text', 'event_name'],
  computed: '',
  columns: LOG_COLUMNS,
  columnsAsSql: 'service_name, severity_text, body, trace_id, attributes',
};

const SPAN_SEVERITY = 'if(status_code = 2, 17, 9)';
const SPAN_STATUS = "case status_code when 1 then 'ok' when 2 then 'error' end";

export const SPANS = {
  view: 'traces',
  noun: 'span',
  time: 'start_time',
  severity: SPAN_SEVERITY,
  shown: `service_name, ${SPAN_STATUS}, name, status_message`,
  entries: 'list_concat(map_entries(attributes), flatten(list_transform(events, lambda v: map_entries(v.attributes))))',
  text: 'name',
  texts: [valuesOf('attributes'), `array_to_string(list_transform(events, lambda v: ${valuesOf('v.attributes')}), '')`],
  names: ['service_name', SPAN_STATUS, 'name', 'status_message'],
  computed: 'ok error',
  columns: `start_time as time, 'traces' as signal, tenant, service_name as service, ${SPAN_SEVERITY} as severity,
    ${SPAN_STATUS} as severity_text, concat_ws(': ', name, nullif(status_message, '')) as text,
    trace_id, span_id, batch_id, attributes, events, resource`,
  columnsAsSql: 'service_name, name, duration_ms, status_code, status_message, trace_id, attributes, events',
};

/** The `from` and `where` of a search. Both times are texts, and count as part of it. */
export function matching(source, {terms, excluded, service, level}, first, last) {
  const filters = [
    `${source.time} between ${api.literal(first)} and ${api.literal(last)}`,
    service && `service_name = ${api.literal(service)}`,
    level && LEVELS.some(([each]) => each === level) && `${source.severity} >= ${level}`,
    terms.length > 0 && conditionOf(terms, source),
    excluded.length > 0 && exclusionOf(excluded, source),
  ];
  return `from ${source.view}\nwhere ${filters.filter(Boolean).join(' and ')}`;
}

/** Runs one query at a time. After a failure, the same call goes on where it has stopped. */
export class Matches {
  /** `{records, errors}` by the number of a bar. */
  bars = new Map();
  total = 0;
  /** The newest rows, and how many of them are asked for. */
  rows = [];
  wanted = PAGE_ROWS;
  warnings = [];

  #search;
  #slices = [];
  /**
   * `{first, last, records, edge}` of the counted slices that may have further rows, the newest first.
   * The next page has no row before `edge`, if that is known.
   */
  #unread = [];

  constructor(source, search) {
    this.source = source;
    this.#search = search;
    /** The rows from this second on are counted. */
    this.reached = search.period.last + 1;
  }

  get isCounted() {
    return this.reached <= Math.max(0, this.#search.period.start);
  }

  get hasOlder() {
    return this.#unread.length > 0;
  }

  get lacksRows() {
    return this.hasOlder && this.rows.length < this.wanted;
  }

  async countSlice(signal) {
    const {period, step, terms} = this.#search;
    const {view, time, severity, computed} = this.source;
    if (this.#slices.length === 0) {
      this.#slices = (await api.get('slices', {signal: view, from: period.start, to: this.reached}, signal)).slices;
    }
    const {from, to} = this.#slices[0] ?? {from: 0, to: 0};
    const last = endText(Math.min(to - 1, period.last));
    const {rows} = await this.#query(
      `${hintOf(terms, computed)}select floor(least(epoch(${time}), ${period.end}) / ${step}) as bar,
              count(*) as records,
              count(*) filter (${severity} >= 17) as errors, min(${time}) as first, max(${time}) as last,
              max(${time}, ${PAGE_ROWS})[${PAGE_ROWS}] as edge
       ${matching(this.source, this.#search, timeText(from), last)} group by all order by bar`,
      signal,
    );
    for (const {bar, records, errors} of rows) {
      const before = this.bars.get(bar) ?? {records: 0, errors: 0};
      this.bars.set(bar, {records: before.records + records, errors: before.errors + errors});
    }
    const records = rows.reduce((sum, row) => sum + row.records, 0);
    if (records > 0) {
      const edge = rows.findLast(row => row.edge)?.edge;
      this.#unread.push({first: rows[0].first, last: rows.at(-1).last, records, edge});
    }
    this.total += records;
    this.reached = from;
    this.#slices.shift();
  }

  /** Rows of one time have a fixed order, so a page may end among them. */
  async readRows(signal) {
    const {time, columns} = this.source;
    const [part] = this.#unread;
    const from = first => `${matching(this.source, this.#search, first, part.last)} order by ${time} desc`;
    const known = this.rows.filter(row => row.time === part.last).length;
    const count = this.wanted - this.rows.length;
    if (!part.edge && part.records > MAX_SORTED_ROWS) {
      const sql = `select ${time} as edge ${from(part.first)} limit 1 offset ${known + count}`;
      part.edge = (await this.#query(sql, signal)).rows[0]?.edge;
    }
    const {rows, isCut} = await this.#query(
      `select ${columns} ${from(part.edge ?? part.first)},
       batch_id, text, span_id, trace_id, hash(attributes, resource) limit ${count} offset ${known}`,
      signal,
    );
    this.rows.push(...rows);
    part.last = rows.at(-1)?.time;
    part.edge = undefined;
    if (isCut) {
      this.wanted = this.rows.length;
    } else if (rows.length < count) {
      this.#unread.shift();
    }
  }

  async #query(sql, signal) {
    const answer = await api.query(sql, signal);
    this.warnings = [...new Set([...this.warnings, ...answer.warnings])];
    return answer;
  }
}
