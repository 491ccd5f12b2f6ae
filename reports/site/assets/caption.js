// This file draws the caption below the picture: the narration, a question with its choices, or else a
// description of the last step.

const paragraph = (kind, ...children) => element("p", { class: kind }, ...children);

// isIntroductionRead is true once the reader has moved on from the introduction to a narration that is
// also at step 0. The two would not fit into one caption.
let isIntroductionRead = false;

// showsIntroduction reports whether the caption shows the introduction and the title of the run.
const showsIntroduction = () => currentStep() === 0 && view.Narration.Number <= 1 && !isIntroductionRead && Boolean(view.About || view.RunTitle);

// leaveIntroduction replaces the introduction with the narration of step 0. It reports whether it did.
function leaveIntroduction() {
  if (!showsIntroduction() || !view.Narration.IsAtStop) return false;
  isIntroductionRead = true;
  drawCaption();
  return true;
}

// isNarrated reports whether the run that is shown is a lesson that the reader has not changed.
const isNarrated = () => view.Narration.Count > 0 && !view.Link.branch;

// drawCaption shows the text that belongs to the current view.
function drawCaption() {
  // On the way to the next stop, the last narration stays and fades, so that no text flickers by.
  const isPassing = (player.mode === "next" || player.mode === "play") && !view.IsStop && isNarrated();
  byId("caption").classList.toggle("passing", isPassing);
  if (isPassing) return;
  const n = view.Narration, parts = [];
  if (showsIntroduction()) parts.push(view.About && paragraph("about", view.About), view.RunTitle && paragraph(view.About ? "note" : "say", element("b", {}, view.RunTitle)));
  else if (n.IsAtStop) parts.push(...n.IsQuestion ? questionParts(n) : [paragraph("say", n.Text)]);
  if (view.Summary && !n.AwaitsPrediction) parts.push(paragraph(n.IsAtStop ? "note" : "about", view.Summary));
  if (view.Code.length && !n.AwaitsPrediction) parts.push(codeLinks());
  if (!n.AwaitsPrediction && !showsIntroduction()) parts.push(...findings(parts.length > 0));
  if (!showsClusters()) parts.push(recentActions());
  if (view.Notice) parts.push(paragraph("note notice", view.Notice));
  const offers = recording || n.AwaitsPrediction ? [] : captionOffers();
  setCaption(...parts, offers.length > 0 && element("div", { class: "offers" }, ...offers));
}

// findings returns the paragraphs on what the run shows at this moment. A narration needs no explanation below it.
function findings(isBelowText) {
  const { Explanation, Hint, Actions = [] } = view.Values ?? {}, isValues = currentLevel() === "values", parts = [];
  if (Explanation && !isBelowText && (isValues || view.IsIdle)) parts.push(paragraph("about", Explanation));
  if (!isValues || !isBelowText && !parts.length) parts.push(...view.Violations.slice(0, 2).map((text) => paragraph(classes("violated", view.Narration.IsAtStop ? "note" : "about"), text)));
  if (view.IsIdle && (Hint || !parts.length)) parts.push(paragraph(parts.length ? "note" : "about", Hint || label("page.playground.idle")));
  if (!parts.length && !isBelowText) parts.push(paragraph("happened", showsClusters() ? Actions.find((action) => action.IsCurrent)?.Text : view.Event));
  return parts;
}

// codeLinks returns the links to the functions that a lesson has shown.
const codeLinks = () => element("p", { id: "code", class: "note" }, label("page.code"),
  ...view.Code.flatMap((f) => [" ", element("a", { href: f.URL, title: f.File }, f.Text)]));

// captionOffers returns the buttons below the caption, such as those that lead on from the end of a run.
function captionOffers() {
  const offer = (text, command, action) => button(text, action ?? (() => send({ do: command })), { "data-does": command, class: command === "next" && "main" });
  const actions = { crash: () => chooseNode("crash", "page.choose.crash"), cut: openPartitions };
  const offers = view.Suggestions.map((s) => offer(s.Label, s.Command.do, actions[s.Command.do]));
  if (!offers.length && view.Violations.length && view.CanPreventFault && currentLevel() === "messages") offers.push(offer(label("page.prevent-fault"), "prevent"));
  if (view.OffersUndo) offers.unshift(offer(label("page.undo"), "undo"));
  if (view.CanReturnToLesson) offers.unshift(offer(label("page.return"), "return"));
  return offers;
}

// questionParts returns a question with its choices and, once it is answered, the explanation.
function questionParts(n) {
  const choices = n.Choices.map((text, i) => {
    const number = i + 1, result = n.AwaitsPrediction ? "" : number === n.Correct ? "correct" : number === n.Chosen ? "wrong" : "other";
    const mark = { correct: "✓", wrong: "✗" }[result] ?? String(number);
    return element("button", { type: "button", class: "choice " + result, "aria-pressed": String(number === n.Chosen), onclick: () => answer(number) },
      element("b", {}, mark), element("span", {}, text));
  });
  if (!choices.length && n.AwaitsPrediction) choices.push(button(label("page.show-answer"), () => answer(0), { id: "reveal" }));
  return [
    paragraph(n.AwaitsPrediction ? "say question" : "note", n.Text),
    choices.length > 0 && element("div", { class: classes("choices", !n.AwaitsPrediction && "answered"), role: "group", "aria-label": n.Text }, ...choices),
    n.Explanation && paragraph("why", n.Explanation),
  ];
}

// answer answers the question that is shown, if there is one, with the choice that has the given number.
function answer(number) {
  const n = view.Narration;
  if (n.IsQuestion && n.IsAtStop && number <= n.Choices.length && !showsIntroduction()) send({ do: "predict", number });
}

// setCaption replaces the content of the caption. It keeps the old content if that looks the same, so
// that a screen reader does not read it twice.
function setCaption(...parts) {
  const content = element("div", {}, ...parts);
  if (byId("caption").firstChild?.isEqualNode(content)) return;
  replaceKeepingFocus(byId("caption"), content);
  fitCaption();
}

// fitCaption makes the caption's font smaller if that keeps the caption from growing, which would move
// the picture. A caption that must grow anyway shrinks further only to stay within its maximum height.
function fitCaption() {
  const caption = byId("caption"), content = caption.firstChild, style = getComputedStyle(caption);
  if (!content) return;
  const shrink = (from, to, height) => {
    for (let percent = from; percent >= to; percent -= 5) {
      caption.style.setProperty("--fit", percent / 100);
      if (content.offsetHeight <= parseFloat(height)) return true;
    }
  };
  if (!shrink(100, 85, style.minHeight)) shrink(90, 65, style.maxHeight);
}
