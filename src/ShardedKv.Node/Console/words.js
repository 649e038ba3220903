/** Figures and names as people read them. */

const whole = new Intl.NumberFormat('en');

/** @param {number} count @param {string} one @param {string} [many] */
export const counted = (count, one, many = one + 's') => `${whole.format(count)} ${count === 1 ? one : many}`;

export const unknown = '–';

/** A rate or a time: as many digits as say something. @param {number | null | undefined} value */
export function figure(value) {
  return value === null || value === undefined ? unknown
    : value >= 10 || value === 0 ? whole.format(Math.round(value))
    : value.toFixed(value >= 1 ? 1 : 2);
}

/** @param {number | null | undefined} ms */
export const duration = ms => ms === null || ms === undefined ? unknown : ms >= 1000 ? `${figure(ms / 1000)} s` : `${figure(ms)} ms`;

/** @param {number | null | undefined} bytes */
export function size(bytes) {
  if (bytes === null || bytes === undefined) {
    return unknown;
  }

  const step = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return step === 0 ? counted(bytes, 'byte')
    : `${figure(bytes / 1024 ** step)} ${['KiB', 'MiB', 'GiB', 'TiB'][step - 1]}`;
}

/** A time of days to seconds, in its largest unit. @param {number} ms */
export function span(ms) {
  const [length, unit] = [[86400e3, 'day'], [3600e3, 'hour'], [60e3, 'minute']]
    .find(([length]) => ms >= 2 * length || ms === length) ?? [1e3, 'second'];
  return counted(Math.max(0, Math.round(ms / length)), unit);
}

/** In UTC, as the node's messages and skv have it. @param {Date | number | string} time */
export const dateTime = time => `${new Date(time).toISOString().slice(0, 19).replace('T', ' ')} UTC`;

export const clock = time => dateTime(time).slice(11);

/** @param {string[]} names @param {number} [max] */
export const some = (names, max = 6) => names.slice(0, max).join(', ') + (names.length > max ? ` and ${names.length - max} more` : '');
