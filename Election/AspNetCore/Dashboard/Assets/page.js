// Keeps the election page up to date. The first server-sent event contains the HTML of <main>, and each later event
// contains a patch. Without this script, the page shows the state at the time it was loaded.
import { handleCommands, scriptHeaders } from "./commands.js";
import { merge, parse } from "./merge.js";

(() => {
  if (document.body.dataset.historical) return; // A view of a past time never changes.
  const streamTimeout = 5000; // The server sends an event at least once per second.
  const hiddenGracePeriod = 5000; // A hidden page stays connected this long, so a quick tab switch loses no update.
  const hiddenPollInterval = 15000; // A hidden page polls to keep its title and icon current.
  const detailsInterval = 3000; // Another replica may not have an admin's details yet.
  const connection = document.getElementById("link");
  const connectionText = document.getElementById("link-text");
  const skewBanner = document.getElementById("skew");
  const disconnectedBanner = document.getElementById("gone");
  const icon = document.getElementById("icon");
  let lastEventAt = Date.now();
  let clockOffset = 0; // Milliseconds by which the browser's clock is ahead of the server's.
  let parts = [];
  let source;
  let openedAt;
  let hiddenTimer;
  let isReconnecting = false;
  let nextDetailsAt = 0;
  let rejection = "";
  let formTargets = document.getElementById("board").dataset.targets; // The targets that the forms offer.
  let latestFormRequest = 0;
  let latestFormUpdate = 0;

  const hasForms = document.querySelector(".drills form") !== null;
  const range = document.body.dataset.range;

  function render(html, serverTime) {
    const board = parse(html).getElementById("board");
    if (!board) return;
    recordEvent(serverTime ?? Date.parse(board.dataset.now));
    merge(document.getElementById("board"), board);
    document.title = board.dataset.title;
    if (icon.getAttribute("href") !== board.dataset.icon) icon.setAttribute("href", board.dataset.icon);
    setConnectionState("live");
    updateCounters();
    updateLeaseBars();
    loadAdminDetails();
    if (board.dataset.targets !== formTargets) refreshCommandForms();
  }

  // Called for every server-sent event, including one with an empty patch.
  function recordEvent(serverTime) {
    rejection = "";
    lastEventAt = Date.now();
    clockOffset = lastEventAt - serverTime;
    updateSkewBanner();
  }

  // Patch.cs describes the format of each change in an HTML patch.
  function applyPatch(changes, serverTime) {
    if (!changes.length) {
      recordEvent(serverTime);
      setConnectionState("live");
      return;
    }
    for (const [part, text, start, end] of changes.reverse()) {
      if (Array.isArray(text)) parts.splice(part, start, ...text);
      else parts[part] = parts[part].slice(0, start) + text + parts[part].slice(parts[part].length - end);
    }
    render(parts.join(""), serverTime);
  }

  // Must produce the same text as the server's DisplayFormat.Duration.
  function formatDuration(ms) {
    const s = Math.max(0, ms / 1000);
    const [seconds, minutes, hours] = [Math.floor(s), Math.floor(s / 60), Math.floor(s / 3600)];
    return s < 10 ? `${s.toFixed(1)} s` : s < 60 ? `${seconds} s` : minutes < 60 ? `${minutes} min ${seconds % 60} s`
      : hours < 24 ? `${hours} h ${minutes % 60} min` : `${Math.floor(hours / 24)} d ${hours % 24} h`;
  }

  function formatAge(ms) {
    return ms < 1000 ? "now" : `${formatDuration(Math.floor(ms / 1000) * 1000).replace(".0 s", " s")} ago`;
  }

  function updateCounters() {
    const now = Date.now() - clockOffset;
    for (const element of document.querySelectorAll("#board [data-at]")) {
      const age = now - Date.parse(element.dataset.at);
      const text = element.dataset.tick === "ago" ? formatAge(age)
        : element.dataset.tick === "in" ? formatDuration(-age)
        : element.dataset.tick === "left" ? `${Math.max(0, Math.ceil(-age / 1000))} s` : formatDuration(age);
      if (element.textContent !== text) element.textContent = text;
    }
  }

  function setConnectionState(state) {
    const isDisconnected = state === "disconnected";
    if (isDisconnected) {
      formTargets = undefined; // The server may restart, which can end the admin's session.
      const at = new Date(lastEventAt).toISOString().slice(11, 19);
      const text = rejection
        ? `The server rejected live updates: ${rejection} Showing data from ${at} UTC. Retrying…`
        : `The server of the election page is not responding. Showing data from ${at} UTC. `
          + "The elections do not depend on this page. Retrying…";
      if (disconnectedBanner.textContent !== text) disconnectedBanner.textContent = text;
      document.title = rejection ? "? live updates rejected" : "? election page disconnected";
    }
    if (connection.dataset.state === state) return;
    connection.dataset.state = state;
    document.body.classList.toggle("stale", isDisconnected);
    connectionText.textContent = state === "connecting" ? "connecting…" : state;
    disconnectedBanner.hidden = !isDisconnected;
    if (isDisconnected) icon.setAttribute("href", "unreachable.svg");
  }

  // Times on the page come from the clocks of the store and the nodes, so warn if the user's own clock differs.
  function updateSkewBanner() {
    const seconds = Math.round(clockOffset / 1000);
    skewBanner.hidden = !(Math.abs(seconds) > 5);
    if (skewBanner.hidden) return;
    const text = `This browser's clock is ${Math.abs(seconds)} s ${seconds > 0 ? "ahead of" : "behind"} the server's. `
      + "Times on this page come from the clocks of the store and the nodes.";
    if (skewBanner.textContent !== text) skewBanner.textContent = text;
  }

  function updateLeaseBars() {
    for (const bar of document.querySelectorAll(".bar")) {
      const left = Math.max(0, Date.parse(bar.dataset.ends) - Date.now() + clockOffset);
      bar.querySelector(".left").setAttribute("width", `${100 * left / bar.dataset.length}%`);
      const text = bar.parentElement.querySelector(".left-text");
      if (text) text.textContent = left < 9950 ? `${(left / 1000).toFixed(1)} s` : `${Math.floor(left / 1000)} s`;
    }
  }

  function connect() {
    openedAt = Date.now();
    source = new EventSource(`live?range=${range}`);
    source.addEventListener("board", event => {
      parts = event.data.split(/(?=<)/);
      render(event.data, Number(event.lastEventId) || Date.now());
    });
    source.addEventListener("patch", event => applyPatch(JSON.parse(event.data), Number(event.lastEventId)));
    source.onerror = () => setConnectionState("disconnected");
  }

  // EventSource reconnects automatically, except after a response that is not an event stream. It does not expose
  // that response either, so fetch is used to read the error message.
  async function reconnect() {
    if (isReconnecting) return;
    isReconnecting = true;
    try {
      const response = await fetch(`live?range=${range}`, { signal: AbortSignal.timeout(10000) });
      rejection = response.ok ? "" : (await response.text()).slice(0, 200);
      if (response.ok) await response.body.cancel();
      if (response.ok && source?.readyState === EventSource.CLOSED) connect();
    } catch {
      rejection = "";
    } finally {
      isReconnecting = false;
    }
    if (rejection && source) setConnectionState("disconnected");
  }

  // Browsers allow six connections per host, and each event stream occupies one. Six open tabs would block a seventh
  // tab and every form submission, so a hidden page closes its stream and polls instead.
  function onVisibilityChange() {
    clearTimeout(hiddenTimer);
    if (!document.hidden) {
      if (!source) connect();
      return;
    }
    hiddenTimer = setTimeout(() => {
      source?.close();
      source = undefined;
    }, hiddenGracePeriod);
  }

  async function poll() {
    let html;
    try {
      const response = await fetch(`./?range=${range}`, { signal: AbortSignal.timeout(10000) });
      html = response.ok ? await response.text() : undefined;
    } catch {
      // The election page's server is unavailable. The page shows the disconnected state below.
    }
    if (source) return; // The page became visible during the request and may already show newer data.
    if (html) render(html);
    else setConnectionState("disconnected");
  }

  function refreshCommandForms() {
    formTargets = document.getElementById("board").dataset.targets;
    if (hasForms) loadCommandForms().catch(() => { formTargets = undefined; });
  }

  // The response to a visitor who has lost access has the remedy instead of the forms.
  async function loadCommandForms() {
    const section = document.getElementById("run-a-drill");
    if (!section) return;
    const request = ++latestFormRequest;
    const response = await fetch(`drills?range=${range}`, { headers: scriptHeaders });
    const updated = parse(await response.text()).getElementById("run-a-drill");
    if (!updated || request < latestFormUpdate) return;
    latestFormUpdate = request;
    const targets = [...section.querySelectorAll("select[name=node]")]
      .map(select => [select, select.selectedOptions[0].cloneNode(true)]);
    merge(section, updated);
    for (const [select, chosen] of targets) reselect(select, chosen);
  }

  // A restarted node has a new value. One that has left stays selected, or the next click would hit another node.
  function reselect(select, chosen) {
    const options = [...select.options];
    const option = options.find(each => each.value === chosen.value) ?? options.find(each => each.text === chosen.text);
    (option ?? select.appendChild(chosen)).selected = true;
  }

  // All viewers share the live updates, so stack frames and user names come from the page as an admin receives it.
  async function loadAdminDetails() {
    const missing = [...document.querySelectorAll("[data-admin]:empty")];
    if (!missing.length || !document.querySelector(".drills form") || Date.now() < nextDetailsAt) return;
    nextDetailsAt = Date.now() + detailsInterval;
    try {
      const response = await fetch("./", { signal: AbortSignal.timeout(10000) });
      const page = parse(await response.text());
      for (const element of missing) element.textContent = page.getElementById(element.id)?.textContent ?? "";
    } catch {
      // The connection banner reports an unavailable server, and a later update tries again.
    }
  }

  setConnectionState("connecting");
  onVisibilityChange();
  document.addEventListener("visibilitychange", onVisibilityChange);
  handleCommands(loadCommandForms);
  setInterval(() => { if (!source) poll(); }, hiddenPollInterval);
  setInterval(() => {
    if (!source) return;
    if (Date.now() - Math.max(lastEventAt, openedAt) > streamTimeout) setConnectionState("disconnected");
    if (source.readyState === EventSource.CLOSED) reconnect();
  }, 2000);
  // The lease bars shrink smoothly, or once per second if the user prefers reduced motion.
  const leaseBarInterval = matchMedia("(prefers-reduced-motion: reduce)").matches ? 1000 : 100;
  // The time counters stop while the page is hidden or the server is unavailable, because their data is not current.
  setInterval(() => { if (source && connection.dataset.state === "live") updateLeaseBars(); }, leaseBarInterval);
  setInterval(() => { if (source && connection.dataset.state === "live") updateCounters(); }, 500);
})();
