// The page follows the server: the first event carries a rendering of <main>, each later one what has changed of it. It is worked into the one
// that is shown, so that focus, selection and scrolling stay. Without this script the page shows the state of its loading.
(() => {
  "use strict";
  if (document.body.dataset.still) return; // A moment of the past stays as it is.
  const silence = 5000; // The server sends at least once a second.
  const unseen = 5000; // For so long a hidden page goes on following: who changes tabs and comes back sees no break.
  const glance = 15000; // How often a hidden page looks, for its title and icon.
  const link = document.getElementById("link");
  const linkText = document.getElementById("link-text");
  const skew = document.getElementById("skew");
  const gone = document.getElementById("gone");
  const icon = document.getElementById("icon");
  let heardAt = Date.now();
  let ahead = 0; // By how many milliseconds this browser's clock is ahead of the dashboard's.
  let parts = [];
  let source;
  let openedAt;
  let hiding;
  let asking = false;
  let refused = "";

  const range = document.body.dataset.range;
  const parse = html => new DOMParser().parseFromString(html, "text/html").getElementById("board");

  function morph(shown, fresh) {
    if (shown.nodeType !== fresh.nodeType || shown.nodeName !== fresh.nodeName || (shown.id || "") !== (fresh.id || "")) {
      shown.replaceWith(document.importNode(fresh, true));
      return;
    }
    if (shown.nodeType !== Node.ELEMENT_NODE) {
      if (shown.nodeValue !== fresh.nodeValue) shown.nodeValue = fresh.nodeValue;
      return;
    }
    // What somebody has opened to read stays open, and what grows each second is counted here.
    const kept = shown.nodeName === "DETAILS" ? "open" : "";
    for (const { name } of [...shown.attributes]) if (name !== kept && !fresh.hasAttribute(name)) shown.removeAttribute(name);
    for (const { name, value } of fresh.attributes) if (shown.getAttribute(name) !== value) shown.setAttribute(name, value);
    if (!fresh.dataset?.tick) morphChildren(shown, [...fresh.childNodes]);
  }

  // By id where there is one, else by place: a row that goes must not make another one of each that follows it.
  function morphChildren(shown, fresh) {
    const kept = new Set(fresh.map(child => child.id).filter(id => id));
    fresh.forEach((child, place) => {
      let here = shown.childNodes[place];
      const own = child.id ? [...shown.children].find(element => element.id === child.id) : here && !kept.has(here.id) ? here : undefined;
      // What goes is taken out before anything is moved: a move would take the focus away.
      while (own && here && here !== own && !kept.has(here.id)) {
        const next = here.nextSibling;
        here.remove();
        here = next;
      }
      if (!own) shown.insertBefore(document.importNode(child, true), here ?? null);
      else {
        if (own !== here) shown.insertBefore(own, here);
        morph(own, child);
      }
    });
    while (shown.childNodes.length > fresh.length) shown.lastChild.remove();
  }

  function show(html, now) {
    const fresh = parse(html);
    if (!fresh) return;
    hear(now ?? Date.parse(fresh.dataset.now));
    morph(document.getElementById("board"), fresh);
    document.title = fresh.dataset.title;
    if (icon.getAttribute("href") !== fresh.dataset.icon) icon.setAttribute("href", fresh.dataset.icon);
    tell("live");
    count();
    runDown();
  }

  // Also where nothing has changed.
  function hear(now) {
    refused = "";
    heardAt = Date.now();
    ahead = heardAt - now;
    compareClocks();
  }

  // See Patch.cs for what a change is.
  function change(changes, now) {
    if (!changes.length) {
      hear(now);
      tell("live");
      return;
    }
    for (const [part, text, start, end] of changes.reverse()) {
      if (Array.isArray(text)) parts.splice(part, start, ...text);
      else parts[part] = parts[part].slice(0, start) + text + parts[part].slice(parts[part].length - end);
    }
    show(parts.join(""), now);
  }

  // As Texts.cs writes durations.
  function duration(ms) {
    const s = Math.max(0, ms / 1000);
    const [whole, minutes, hours] = [Math.floor(s), Math.floor(s / 60), Math.floor(s / 3600)];
    return s < 10 ? `${s.toFixed(1)} s` : s < 60 ? `${whole} s` : minutes < 60 ? `${minutes} min ${whole % 60} s`
      : hours < 24 ? `${hours} h ${minutes % 60} min` : `${Math.floor(hours / 24)} d ${hours % 24} h`;
  }

  function count() {
    const now = Date.now() - ahead;
    for (const element of document.querySelectorAll("#board [data-at]")) {
      const age = now - Date.parse(element.dataset.at);
      const text = element.dataset.tick === "ago" ? (age < 1000 ? "now" : `${duration(Math.floor(age / 1000) * 1000).replace(".0 s", " s")} ago`)
        : element.dataset.tick === "in" ? duration(-age)
        : element.dataset.tick === "left" ? `${Math.max(0, Math.ceil(-age / 1000))} s` : duration(age);
      if (element.textContent !== text) element.textContent = text;
    }
  }

  function tell(state) {
    if (state === "gone") {
      const at = new Date(heardAt).toISOString().slice(11, 19);
      const text = refused
        ? `This dashboard does not let the page follow: ${refused} What you see is of ${at} UTC. Trying again…`
        : `This dashboard itself has not answered since ${at} UTC. What you see is of that time; the elections go on without it. Trying again…`;
      if (gone.textContent !== text) gone.textContent = text;
      document.title = refused ? "? not followed any more" : "? dashboard is away";
    }
    if (link.dataset.link === state) return;
    link.dataset.link = state;
    document.body.classList.toggle("old", state === "gone");
    linkText.textContent = { live: "live", gone: "no connection", opening: "connecting…" }[state];
    gone.hidden = state !== "gone";
    if (state === "gone") icon.setAttribute("href", "unreachable.svg");
  }

  // Leads and gaps are by the clocks of store and nodes; who compares them with another clock should know how far it is off.
  function compareClocks() {
    const seconds = Math.round(ahead / 1000);
    skew.hidden = !(Math.abs(seconds) > 5);
    if (skew.hidden) return;
    const text = `This browser's clock is ${Math.abs(seconds)} s ${seconds > 0 ? "ahead of" : "behind"} the dashboard's. All times here are by the clocks of store and nodes.`;
    if (skew.textContent !== text) skew.textContent = text;
  }

  // A lease runs down evenly. Where less motion is wanted, it steps with the seconds.
  function runDown() {
    for (const bar of document.querySelectorAll(".bar")) {
      const left = Math.max(0, Date.parse(bar.dataset.ends) - Date.now() + ahead);
      bar.querySelector(".left").setAttribute("width", `${100 * left / bar.dataset.length}%`);
      const text = bar.parentElement.querySelector(".left-text");
      if (text) text.textContent = left < 9950 ? `${(left / 1000).toFixed(1)} s` : `${Math.floor(left / 1000)} s`;
    }
  }

  function open() {
    openedAt = Date.now();
    source = new EventSource(`live?range=${range}`);
    source.addEventListener("board", event => {
      parts = event.data.split(/(?=<)/);
      show(event.data, Number(event.lastEventId) || Date.now());
    });
    source.addEventListener("patch", event => change(JSON.parse(event.data), Number(event.lastEventId)));
    source.onerror = () => tell("gone");
  }

  // The browser tries again by itself, except after an answer that was no stream; and what that said it tells no script.
  async function openAnew() {
    if (asking) return;
    asking = true;
    try {
      const answer = await fetch(`live?range=${range}`, { signal: AbortSignal.timeout(10000) });
      refused = answer.ok ? "" : (await answer.text()).slice(0, 200);
      if (answer.ok) await answer.body.cancel();
      if (answer.ok && source?.readyState === EventSource.CLOSED) open();
    } catch {
      refused = "";
    } finally {
      asking = false;
    }
    if (refused && source) tell("gone");
  }

  // A browser has six connections to a host, and a stream takes one for as long as it is open: six tabs that somebody
  // left open would let no seventh load and no form be sent. So a page that nobody sees only looks from time to time.
  function follow() {
    clearTimeout(hiding);
    if (!document.hidden) {
      if (!source) open();
      return;
    }
    hiding = setTimeout(() => {
      source?.close();
      source = undefined;
    }, unseen);
  }

  async function look() {
    let html;
    try {
      const answer = await fetch(`./?range=${range}`, { signal: AbortSignal.timeout(10000) });
      html = answer.ok ? await answer.text() : undefined;
    } catch {
      // It is away.
    }
    if (source) return; // Somebody looks again, and newer things may be shown by now.
    if (html) show(html);
    else tell("gone");
  }

  const keyName = `election-admin ${new URL("./", location).pathname}`;

  // The key of the drills is kept where pages of this very origin read it: a cookie would go to every port of this host.
  async function openDrills() {
    const drills = document.getElementById("run-a-drill");
    if (!drills) return;
    const given = drills.querySelector("input[name=key]")?.value;
    if (given) {
      localStorage.setItem(keyName, given);
      if (location.pathname.endsWith("/admin")) history.replaceState(null, "", "./");
      return;
    }
    const key = localStorage.getItem(keyName);
    if (key) await renewDrills(key);
  }

  async function renewDrills(key) {
    const drills = document.getElementById("run-a-drill");
    const answer = await fetch(`drills?range=${range}`, { headers: { "Election-Admin": key } });
    if (answer.status === 403) localStorage.removeItem(keyName);
    if (!answer.ok) return;
    morph(drills, new DOMParser().parseFromString(await answer.text(), "text/html").getElementById("run-a-drill"));
  }

  // Sent beside the page, which stays as it is, with the focus where it was.
  async function order(event) {
    const form = event.target;
    if (form.getAttribute("action") !== "drills") return;
    event.preventDefault();
    const kills = ["kill", "all"].includes(event.submitter?.value);
    if (kills && !confirm(`${event.submitter.textContent.trim()}? It ends the process of ${form.elements.node.selectedOptions[0].text}.`)) return;
    const said = document.getElementById("said");
    said.textContent = "";
    try {
      const answer = await fetch("drills", { method: "POST", body: new URLSearchParams(new FormData(form, event.submitter)), headers: { "Election-Admin": form.elements.key.value } });
      if (!answer.ok) said.textContent = new DOMParser().parseFromString(await answer.text(), "text/html").querySelector("h1")?.textContent ?? "It was refused.";
      // Each form is good for one order.
      await renewDrills(form.elements.key.value);
    } catch {
      said.textContent = "The dashboard did not answer: nothing is known of this order.";
    }
  }

  tell("opening");
  follow();
  openDrills().catch(() => {}); // The page says by itself that it is away.
  document.addEventListener("visibilitychange", follow);
  document.addEventListener("submit", order);
  setInterval(() => { if (!source) look(); }, glance);
  setInterval(() => {
    if (!source) return;
    if (Date.now() - Math.max(heardAt, openedAt) > silence) tell("gone");
    if (source.readyState === EventSource.CLOSED) openAnew();
  }, 2000);
  // Counters stop while the page is hidden or the dashboard is unavailable, because their data is not current.
  const often = matchMedia("(prefers-reduced-motion: reduce)").matches ? 1000 : 100;
  setInterval(() => { if (source && link.dataset.link === "live") runDown(); }, often);
  setInterval(() => { if (source && link.dataset.link === "live") count(); }, 500);
})();
