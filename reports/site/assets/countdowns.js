// This file draws the countdown (countdown.go) of each node's election timer, as a bar that runs down.

// minVisibleWait is the number of virtual milliseconds below which the bars move without an animation.
const minVisibleWait = 50;

// barsOf returns the CSS scale of a countdown's two bars at a virtual time: up to the latest expiry, and
// up to the earliest.
const barsOf = (countdown, time) => [countdown.Latest, countdown.Earliest].map((end) => `${clamp((end - time) / countdown.Longest, 0, 1)} 1`);

// drawCountdowns draws the countdowns of the picture on the lower edges of the nodes' cards.
function drawCountdowns() {
  byId("countdowns").replaceChildren(...picture.Nodes.filter((node) => node.Countdown).map(({ Key, Countdown }) => {
    const box = layout.boxes.get(Key), style = `left:${box.x}px;top:${box.y + box.h / 2}px`;
    return element("div", { class: "countdown", "data-node": Key, title: label("page.countdown.title"), style },
      ...barsOf(Countdown, picture.Time).map((scale) => element("i", { style: "scale:" + scale })), element("span", {}, Countdown.Text));
  }));
}

// runDownCountdowns starts to move the bars to the time of the next picture, except those of timers that
// are restarted meanwhile. It reports whether any bar moves.
function runDownCountdowns(next, duration) {
  if (!(next.Time - (picture?.Time ?? 0) >= minVisibleWait)) return false;
  const running = picture.Nodes.filter(({ Countdown: c }, i) => c && (next.Nodes[i]?.Countdown?.Set === c.Set || c.Earliest === c.Latest));
  for (const { Key, Countdown } of running) {
    const bars = byId("countdowns").querySelectorAll(`[data-node="${Key}"] i`);
    barsOf(Countdown, next.Time).forEach((scale, i) => {
      animate(bars[i], { scale: [bars[i].style.scale, scale] }, duration);
      bars[i].style.scale = scale;
    });
  }
  return running.length > 0;
}
