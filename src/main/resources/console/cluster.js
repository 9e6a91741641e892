// The whole cluster: the verdict, the way of its rows, and a line for each node.

import * as api from './api.js';
import {Diagram} from './diagram.js';
import {h, patch, show} from './dom.js';
import * as format from './format.js';
import {badge, failure, meter, panel, prose, table, verdictLine} from './parts.js';
import {alarmsOf, byUrgency, hasRole, isCurrent, rateOf, staleness, topology, waitingRows} from './topology.js';

const REFRESH_MILLIS = 2000;
const TIMEOUT_MILLIS = 5000;

const STATE_LEVELS = {ready: 'ok', lost: 'bad', overloaded: 'bad', failing: 'bad', 'cut off': 'bad'};

export function openCluster(root, _parameters, visit) {
  const [top, outcome, list] = [h('.stack'), h('', {role: 'status'}), h('')];
  const diagram = new Diagram(visit);
  const {node: self, viewer} = visit.flow;
  show(root, top, viewer.operator && panel(null, diagram.element), outcome, list);
  const order = (verb, node) =>
    confirm(verb === 'drain' ? `Give ${node} no new work?` : `Let ${node} take work again?`) &&
    visit.attempt(
      async () => {
        await api.post(`cluster/${verb}`, node);
        patch(outcome);
      },
      error => patch(outcome, failure(error)),
    );
  const refresh = async () => {
    const page = await api.get('cluster/health', {}, AbortSignal.timeout(TIMEOUT_MILLIS));
    // The browser may have reached this node through a tunnel or a proxy.
    page.nodes.filter(({member}) => member.node === self).forEach(node => (node.console = '#/flow'));
    const running = page.nodes.filter(({member}) => member.alive).length;
    patch(
      top,
      verdictLine(page.verdict, `${running} of ${format.plural(page.nodes.length, 'node')} running · seen by ${self}`),
      page.problems.slice(1).map(({level, cause, action}) => h(`p.note.${level}`, prose(`Also, ${cause}: ${action}.`))),
    );
    const {columns, edges} = topology(page);
    diagram.draw(columns, edges, ({level = 'ok'}) => (level === 'ok' ? '' : level));
    patch(list, nodeTable(page, viewer.operator && order));
  };
  const unknown = {level: 'warn', sentence: 'The state of the cluster is not known, and the figures are stale.'};
  visit.every(REFRESH_MILLIS, refresh, error => patch(top, verdictLine(unknown, error.message)));
}

/** @param order false for a tenant, which also gets no figures */
function nodeTable({nodes, leader}, order) {
  const name = ({member, console: href, address}) => [
    h(href ? 'a' : 'span', {href}, member.node),
    ' ',
    member.node === leader && badge('leader'),
    h('small', address),
  ];
  const state = node => [
    badge(node.member.state, STATE_LEVELS[node.member.state] ?? 'warn'),
    order && !isCurrent(node) && h('small', staleness(node)),
  ];
  const alarms = node => alarmsOf(node).map(alarm => [badge(alarm, 'bad'), ' ']);
  const ofIngest = cell => node => hasRole(node, 'ingest') && cell(node);
  const action = node => {
    const verb = node.member.state.startsWith('drain') ? 'Undrain' : 'Drain';
    const onclick = () => order(verb.toLowerCase(), node.member.node);
    const mayDrain = node.member.alive && (hasRole(node, 'ingest') || hasRole(node, 'gateway'));
    return mayDrain && h('button.small', {type: 'button', onclick}, verb);
  };
  const rate = node => format.short(rateOf(node, 'ingest') ?? rateOf(node, 'gateway') ?? rateOf(node, 'storage'));
  const columns = [
    ['Node', name],
    ['State', state],
    ['Roles', ({member}) => member.roles.join(', ')],
    ['Alarms', alarms, 'wraps'],
    ['Fullest buffer', ({member}) => member.alive && meter(member.used_percent / 100)],
    ['Share of rows', ofIngest(({member}) => format.percent(member.share_percent / 100)), 'number'],
    order && ['Rows/s', rate, 'number'],
    order && ['Waiting rows', ofIngest(node => waitingRows([node])), 'number'],
    order && ['Actions', action, 'number'],
  ];
  return panel(
    'Nodes of the cluster',
    table(columns.filter(Boolean), byUrgency(nodes), ({member}) => member.node),
  );
}
