// This file holds the helpers that all other scripts use to build the page.

// labels holds the fixed texts of the page in the reader's language (labels.go).
let labels;

// label returns the text of a message. labels.go finds the IDs that the scripts use.
const label = (id) => labels.Text[id];

const byId = (id) => document.getElementById(id);

// clamp returns the number between low and high that is nearest to value.
const clamp = (value, low, high) => Math.max(low, Math.min(value, high));

// parseJSON reads null as an empty array, because Go encodes an empty slice as null.
const parseJSON = (json) => JSON.parse(json, (_, value) => value ?? []);

// element creates an HTML element, or an SVG element if the name starts with a colon. An attribute
// whose value is a function becomes an event handler. Attributes that are false or undefined are
// left out, and so are such children and empty ones.
function element(name, attributes = {}, ...children) {
  const e = name[0] === ":" ? document.createElementNS("http://www.w3.org/2000/svg", name.slice(1)) : document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) {
    if (typeof value === "function") e[key] = value;
    else if (value !== undefined && value !== false) e.setAttribute(key, value);
  }
  e.append(...children.filter(Boolean));
  return e;
}

// classes returns the value of a class attribute with those of the names that are not false or empty.
const classes = (...names) => names.filter(Boolean).join(" ");

const button = (text, onclick, attributes) => element("button", { type: "button", onclick, ...attributes }, text);

// fillList replaces the items of a list. Each item is one child or an array of children.
const fillList = (id, items) => byId(id).replaceChildren(...items.map((item) => element("li", {}, ...[item].flat())));

// replaceKeepingFocus replaces the children of parent. If one of them had the keyboard's focus, the
// control that takes its place gets it, or else the Next button.
function replaceKeepingFocus(parent, ...children) {
  const controls = () => [...parent.querySelectorAll("button, summary, select, input")];
  const focused = controls().indexOf(document.activeElement);
  parent.replaceChildren(...children.filter(Boolean));
  if (focused >= 0) (controls()[focused] ?? byId("next")).focus({ preventScroll: true });
}

const measuringContext = document.createElement("canvas").getContext("2d");
measuringContext.font = "600 100px system-ui, sans-serif";

// textWidth returns the width of a line of bold text, in multiples of the font size.
const textWidth = (text) => measuringContext.measureText(text).width / 100;

// shortened returns text, with an ellipsis for its end if it is wider than width times the font size.
function shortened(text, width) {
  while (text.length > 2 && textWidth(text) > width) text = text.slice(0, -2) + "…";
  return text;
}

// fittedLine returns a line of text with the given font size, or with a smaller one if the line would be
// wider than width. Both are in multiples of the parent's font size. A text that would become too small to
// read is shortened instead.
function fittedLine(kind, text, size, width) {
  text = shortened(text, width / (0.68 * size));
  return text && element("span", { class: kind, style: `font-size:${Math.min(size, width / textWidth(text))}em` }, text);
}

// openDialog shows a modal dialog with a title and the given content.
function openDialog(title, ...children) {
  const close = button(label("page.close"), () => byId("dialog").close());
  byId("dialog").replaceChildren(element("header", {}, element("h2", { id: "dialog-title" }, title), close), ...children);
  if (!byId("dialog").open) byId("dialog").showModal();
}

// saveFile lets the browser download a text under the given name.
const saveFile = (name, text) => element("a", { href: URL.createObjectURL(new Blob([text], { type: "text/plain" })), download: name }).click();

// loadScript runs a script, which is all that a page may load if it is opened from disk.
const loadScript = (src) => new Promise((onload, onerror) => document.head.append(element("script", { src, onload, onerror })));
