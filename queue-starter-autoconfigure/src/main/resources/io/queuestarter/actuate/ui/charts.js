// The last hour of a queue.

import { h, quiet, show } from './dom.js';
import uPlot from './uplot.js';
import { number, time } from './words.js';

/** Seconds between two samples. */
const STEP = 10;

/** A young queue is drawn on a shorter axis, but not on one below this many seconds. */
const SHORTEST = 120;

const HEIGHT = 150;

/** @typedef {{ title: string, format: (value: number) => string, lines: [Exclude<keyof Sample, 'time' | 'starts'>, string, string][] }} Kind each line has a field, a name and a colour */

/** @type {Kind[]} */
const KINDS = [
  { title: 'Throughput, per second', format: number, lines: [['processed', 'processed', '--good']] },
  { title: 'Failures, per second', format: number, lines: [['failed', 'retried', '--wait'], ['deadLettered', 'dead-lettered', '--bad']] },
  { title: 'Waiting time', format: (value) => value < 600 ? number(value) + ' s' : number(value / 60) + ' min', lines: [['waitingSeconds', 'longest wait', '--violet']] },
  { title: 'Backlog', format: number, lines: [['backlog', 'records', '--busy']] }
];

/** @param {string} name of a variable in the style sheet */
const colour = (name) => getComputedStyle(document.documentElement).getPropertyValue(name).trim();

/** @param {Kind} kind */
function chart({ title, format, lines }) {
  const area = h('div', { className: 'plot' });
  const values = h('p', { className: 'quiet' });
  /** @type {number[]} */
  let starts = [];
  const axis = { stroke: () => colour('--quiet'), grid: { stroke: () => colour('--faint'), width: 1 }, ticks: { show: false }, font: '11px system-ui, sans-serif' };
  const plot = new uPlot({
    width: 280, height: HEIGHT, padding: [8, 28, 0, 0], cursor: { y: false, drag: { x: false, y: false } }, legend: { show: false },
    scales: { x: { range: (_, first, last) => [Math.min(first, last - SHORTEST), last] }, y: { range: (_, __, most) => [0, Math.max(1, most * 1.1)] } },
    axes: [{ ...axis, size: 28, space: 70, incrs: [60, 120, 300, 600, 900, 1200, 1800], values: (_, ticks) => ticks.map((tick) => new Date(tick * 1000).toLocaleTimeString([], { timeStyle: 'short' })) },
      { ...axis, size: 54, values: (_, ticks) => ticks.map(format) }],
    series: [{}, ...lines.map(([, label, paint]) => ({ label, width: 2, stroke: () => colour(paint), fill: () => colour(paint) + '22', points: { show: false } }))],
    hooks: { setCursor: [read], setData: [read], draw: [markStarts] }
  }, [[], ...lines.map(() => [])], area);

  /**
   * Shows the values under the pointer, or else the latest. They have their time, because a sample is up to ten seconds older than the figures above.
   * @param {uPlot} drawn
   */
  function read({ cursor, data }) {
    const index = cursor.idx ?? data[0].length - 1;
    values.replaceChildren(...lines.flatMap(([, label, paint], line) => {
      const value = data[line + 1][index];
      const key = h('span', { className: 'key' });
      key.style.background = `var(${paint})`;
      return [key, `${label}: ${typeof value === 'number' ? format(value) : 'no sample'}`];
    }), index >= 0 ? ` (${time(new Date(data[0][index] * 1000).toISOString())})` : '');
  }

  /**
   * Draws a dashed line where an instance has started.
   * @param {uPlot} drawn
   */
  function markStarts(drawn) {
    const { ctx, bbox } = drawn;
    ctx.save();
    Object.assign(ctx, { strokeStyle: colour('--quiet'), lineWidth: devicePixelRatio });
    ctx.setLineDash([4 * devicePixelRatio, 3 * devicePixelRatio]);
    ctx.beginPath();
    starts.map((at) => drawn.valToPos(at, 'x', true)).filter((x) => x >= bbox.left && x <= bbox.left + bbox.width).forEach((x) => {
      ctx.moveTo(x, bbox.top);
      ctx.lineTo(x, bbox.top + bbox.height);
    });
    ctx.stroke();
    ctx.restore();
  }

  const sizes = new ResizeObserver(() => area.isConnected ? plot.setSize({ width: area.clientWidth, height: HEIGHT }) : end());
  const scheme = matchMedia('(prefers-color-scheme: dark)');
  const repaint = () => plot.redraw();
  const end = () => {
    sizes.disconnect();
    scheme.removeEventListener('change', repaint);
    plot.destroy();
  };
  sizes.observe(area);
  scheme.addEventListener('change', repaint);

  /**
   * @param {Sample[]} samples
   * @param {QueueHistory['starts']} started
   */
  function draw(samples, started) {
    starts = started.map((start) => Date.parse(start.time) / 1000);
    const byTime = new Map(samples.map((sample) => [Date.parse(sample.time) / 1000, sample]));
    // A time without a sample is a gap, not a zero.
    const first = Math.min(...byTime.keys());
    const times = Array.from({ length: Math.max(0, (Math.max(...byTime.keys()) - first) / STEP + 1) }, (_, index) => first + index * STEP);
    plot.setData([times, ...lines.map(([field]) => times.map((at) => byTime.get(at)?.[field] ?? null))]);
  }

  return { element: h('figure', { className: 'card' }, h('figcaption', {}, title), area, values), draw };
}

/** Creates the charts. They end when their element leaves the page. */
export function charts() {
  const all = KINDS.map(chart);
  const note = h('div', { id: 'starts' });
  /** @type {(samples: Sample[], starts: QueueHistory['starts']) => void} */
  const draw = (samples, starts) => {
    // Each chart shows at least this time, and no earlier start.
    const first = Math.min(Date.parse(samples[0]?.time), Date.parse(samples[samples.length - 1]?.time) - SHORTEST * 1000);
    const shown = starts.filter((start) => Date.parse(start.time) >= first);
    const last = shown.at(-1);
    all.forEach((each) => each.draw(samples, shown));
    show(note, last && quiet(`A dashed line marks the start of an instance, as in a deployment. The latest was at ${time(last.time)}${last.version ? ', with version ' + last.version : ''}.`));
  };
  return { element: h('div', {}, h('div', { className: 'charts' }, all.map((each) => each.element)), note), draw };
}
