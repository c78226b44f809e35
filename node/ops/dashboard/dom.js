// Building blocks of the pages. Whatever is not an element becomes a text node: no string is ever parsed as markup.
import { short } from "./format.js";

export const at = id => document.getElementById(id);

// Children may be nested arrays; null, undefined and false are left out.
export function make(tag, className, ...children) {
  const element = document.createElement(tag);
  if (className) element.className = className;
  element.append(...children.flat(Infinity).filter(child => child !== null && child !== undefined && child !== false));
  return element;
}

// Replace only what changed, so that a refresh keeps selection, focus and scroll position, and loses no click.
export function update(parent, children) {
  children.forEach((child, i) => {
    const old = parent.children[i];
    if (!old) parent.append(child);
    else if (!old.isEqualNode(child)) old.replaceWith(child);
  });
  while (parent.children.length > children.length) parent.lastElementChild.remove();
}

// To a page of the dashboard: ["block", 7] is #/block/7.
export function link(route, content, className) {
  const anchor = make("a", className, content);
  anchor.href = "#/" + route.map(encodeURIComponent).join("/");
  return anchor;
}

export const code = text => make("code", "", text);
export const dim = text => make("span", "dim", text);
export const button = (route, label) => link(route, label, "button");
export const card = (heading, ...content) => make("section", "card", heading && make("h2", "", heading), content);
export const title = (text, ...buttons) => make("div", "title", make("h2", "", text), buttons);
export const pager = (...buttons) => make("div", "pager", buttons);
export const blockLink = height => link(["block", BigInt(height)], String(BigInt(height)));
export const batchLink = number => link(["batch", BigInt(number)], String(BigInt(number)));
export const notice = (heading, text) => [title(heading), card("", make("div", "notice", text))];

export function shortCode(text) {
  const element = code(short(text));
  element.title = text;
  return element;
}

export const validatorOf = (status, address) =>
  status.validators.find(validator => validator.address === address.toLowerCase());

// <bdi> keeps a name's direction marks from reordering the text around it.
export const nameOf = validator => validator.name ? make("bdi", "name", validator.name) : shortCode(validator.address);

export const shortAddress = (status, address) =>
  link(["address", address], nameOf(validatorOf(status, address) ?? { address }));

export function fullAddress(status, address) {
  const validator = validatorOf(status, address);
  return [link(["address", address], code(address)), validator?.name && [" ", nameOf(validator)]];
}

// [label, value] pairs; a pair that is false is left out.
export const facts = (...pairs) =>
  make("dl", "", pairs.filter(Boolean).map(([label, value]) => [make("dt", "", label), make("dd", "", value)]));

// A cell that phones do not show.
export const wide = content => make("td", "wide", content);
export const row = cells =>
  make("tr", "", cells.map(cell => cell instanceof HTMLTableCellElement ? cell : make("td", "", cell)));

export const fill = (id, list, cells) => update(at(id), list.map(item => row(cells(item))));

// `lines` is not empty; its first line says which columns are wide.
export function table(headings, lines) {
  const rows = lines.map(row);
  // A heading is hidden with its column, but does not take the colour of the first row's state.
  const head = headings.map((heading, i) =>
    make("th", rows[0].cells[i].className.replace(/\b(good|warn|bad)\b/, ""), heading));
  return make("table", "", make("thead", "", make("tr", "", head)), make("tbody", "", rows));
}

// A bar for each day, of [value, class] parts from the bottom up.
export function chart(heading, days, partsOf, textOf) {
  const highest = Math.max(1, ...days.map(day => partsOf(day).reduce((sum, [value]) => sum + Number(value), 0)));
  return card(heading, make("div", "chart", days.map(day => {
    const bar = make("div", "bar", partsOf(day).reverse().map(([value, className]) => {
      const part = make("i", className);
      part.style.height = 100 * Number(value) / highest + "%";
      return part;
    }));
    bar.title = textOf(day);
    return make("div", "", bar, dim(day.date.slice(5)));
  })));
}

export const data = digits => make("code", "data", digits);

// The heading of a list that may be cut short.
export const firstOf = (heading, shown, all) =>
  `${heading}: ${shown.length < all.length ? `the first ${shown.length} of ` : ""}${all.length}`;
