// This file draws the messages of a picture, and moves them along their links.

const maxMessages = 60; // No more messages than this are drawn.
const maxNamedMessages = 16; // If there are more messages than this, they are drawn as dots.

// shownMessages returns the messages of a picture that are drawn.
const shownMessages = (p) => p.Messages.slice(0, maxMessages);

// messageForms lists the ways to write on a message, from the fullest to the shortest. Each has a function
// that returns the lines of text, and one that reports whether a box that was found for them will do.
const messageForms = [
  { lines: (m) => wrapText(m.Label, 13), fits: (box) => box.covered < 0.01 && box.detour < 0.3 },
  { lines: (m) => textWidth(m.Label) > 6 && m.Detail ? [m.Name, ...wrapText(m.Detail, 9)] : [m.Label], fits: (box) => box.covered < 0.08 },
  { lines: (m) => [textWidth(m.Label) > 6 ? m.Name : m.Label], fits: (box) => box.covered < 0.3 },
  { lines: () => [], fits: () => true },
];

// wrapText breaks text into lines of about the given width, in multiples of the font size. It breaks
// after commas and colons, and at other spaces only within a phrase that is too long for a line.
function wrapText(text, width) {
  const lines = [];
  for (const part of text.split(/(?<=[,:] |[，：])/).flatMap((phrase) => textWidth(phrase) > 1.1 * width ? phrase.split(/(?<= )/) : phrase)) {
    if (lines.length && textWidth(lines.at(-1) + part.trim()) <= width) lines[lines.length - 1] += part;
    else lines.push(part);
  }
  return lines.map((line) => line.replace(/[,:，：]? ?$/, ""));
}

// placeMessages returns each message of a picture with its lines of text and its box. The messages say
// what they carry if there is room for that, and otherwise only their name, or nothing.
function placeMessages(p) {
  const messages = shownMessages(p), cards = [...layout.boxes.values()].filter((box) => !box.isTile);
  const fontSize = Math.max(minFontSize, 0.85 * layout.fontSize);
  const forms = messages.filter((m) => !m.IsRoutine).length > maxNamedMessages ? messageForms.slice(-1) : messageForms;
  let placed;
  for (const form of forms) {
    const taken = [...cards];
    placed = messages.map((message) => {
      const lines = message.IsRoutine ? [] : form.lines(message), from = layout.boxes.get(message.From), to = layout.boxes.get(message.To);
      const size = lines.length ? { w: (Math.max(...lines.map(textWidth)) + 2) * fontSize, h: (1.15 * lines.length + 0.5) * fontSize } : { w: fontSize, h: fontSize };
      const isBlocked = !message.Outcome && p.Cut.some((link) => `n${link.from}` === message.From && `n${link.to}` === message.To);
      const box = isBlocked ? placeMessage(layout, from, to, 0.25, 0.45, size, taken) : placeMessage(layout, from, to, fractionOfLink(message), 0.95, size, taken);
      taken.push(box);
      return { message, lines, box, fontSize };
    });
    if (placed.every((m) => form.fits(m.box))) break;
  }
  return placed;
}

// fractionOfLink returns how far along its link a message is drawn, unless a cut holds it up. A message
// that has just been sent is already clear of its sender.
function fractionOfLink(message) {
  return { arrived: 0.85, lost: 0.55 }[message.Outcome] ?? 0.4 + (message.WillBeLost ? 0.1 : 0.35) * message.Progress;
}

// positionOf returns the value of the CSS property translate that centres a message on a point.
const positionOf = (point) => `calc(${point.x}px - 50%) calc(${point.y}px - 50%)`;

// moveTo moves the element of a message to a point in the given number of milliseconds.
function moveTo(chip, point, duration) {
  const from = chip.style.translate;
  chip.style.translate = positionOf(point);
  if (duration) animate(chip, { translate: [from, positionOf(point)] }, duration);
}

// moveMessages starts to move the messages that are shown to their places in the next picture. Those
// that it lacks go into their receiver, or are lost. It reports whether any message ends its journey.
function moveMessages(placed, duration) {
  let hasArrivals = false;
  for (const chip of byId("messages").querySelectorAll("[data-id]")) {
    const message = chip.message, next = placed.find((m) => m.message.ID === message.ID);
    const from = layout.boxes.get(message.From), to = layout.boxes.get(message.To);
    if (!message.Outcome && (!next || next.message.Outcome)) hasArrivals = true;
    if (next) {
      moveTo(chip, next.box, duration);
    } else if (message.Outcome === "lost" || message.WillBeLost) {
      chip.classList.add("lost");
      animate(chip, { opacity: [1, 1, 0], transform: ["none", "none", "translateY(1.5em) rotate(12deg)"] }, 1.6 * duration).then(() => chip.remove());
      delete chip.dataset.id; // The element outlives this picture, until it has faded.
      chip.disabled = true;
    } else if (from && to) {
      moveTo(chip, edgeOf(to, from, -to.h / 4), duration);
      animate(chip, { opacity: [1, 1, 1, 0], transform: ["none", "scale(.9)", "scale(.3)"] }, duration);
      chip.style.opacity = 0;
    }
  }
  return hasArrivals;
}

// drawMessages shows exactly the given messages. If duration is set, the new ones take that many
// milliseconds to get from their sender to their place. It reports whether there are new ones.
function drawMessages(placed, duration) {
  const chips = new Map([...byId("messages").querySelectorAll("[data-id]")].map((chip) => [chip.dataset.id, chip]));
  let hasDepartures = false;
  for (const { message, lines, box, fontSize } of placed) {
    const isNew = !chips.has(message.ID), from = layout.boxes.get(message.From), to = layout.boxes.get(message.To);
    const chip = chips.get(message.ID) ?? byId("messages").appendChild(button("", undefined, { "data-id": message.ID }));
    chips.delete(message.ID);
    fillMessage(chip, message, lines, Math.atan2(to.y - from.y, to.x - from.x));
    Object.assign(chip.style, { fontSize: fontSize + "px", opacity: "" });
    if (isNew && duration) {
      hasDepartures = true;
      moveTo(chip, edgeOf(from, to, -from.h / 4));
      animate(chip, { opacity: [0, 1, 1, 1], transform: ["scale(.3)", "scale(.8)", "none"] }, duration);
    }
    moveTo(chip, box, isNew && duration);
  }
  for (const chip of chips.values()) {
    if (chip === document.activeElement) byId("next").focus();
    chip.remove();
  }
  return hasDepartures;
}

// fillMessage gives the element of a message its text and its look. angle is the direction of travel.
function fillMessage(chip, message, lines, angle) {
  const name = (key) => [...picture.Nodes, ...picture.Clients].find((item) => item.Key === key).Name;
  const outcome = { lost: label("page.message.lost"), arrived: label("page.message.arrived") }[message.Outcome];
  const title = `${name(message.From)} → ${name(message.To)}: ${message.Label}`, description = outcome ? `${title} (${outcome})` : title;
  const isForClient = message.From[0] === "c" || message.To[0] === "c";
  Object.assign(chip, { message, ariaLabel: description, title: description, disabled: !canIntervene() || Boolean(outcome) });
  chip.className = classes("message", message.Outcome, isForClient && "call", message.IsRoutine && "routine", !lines.length && "dot");
  // A moving message is gone before a click is complete, so the run stops as soon as it is pressed.
  chip.onpointerdown = () => holdPicture();
  chip.onclick = () => openActions(chip, title, { text: message.ID });
  chip.replaceChildren(...lines.length ? [element("i", { style: `rotate:${angle}rad` }), element("span", {}, ...lines.map((line) => element("span", {}, line)))] : []);
}
