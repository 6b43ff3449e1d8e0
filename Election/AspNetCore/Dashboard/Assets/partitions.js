// Shows in place which node owns a key, or which partition a cell of the map is. Without this script, the form opens
// the same answer as a text page.
(() => {
  "use strict";
  const refreshInterval = 2000; // An answer that stays on the page must follow its partition to a new owner.
  const queries = new WeakMap(); // The latest query of each lookup form.

  function markCell(form, index) {
    const map = form.closest(".partitions")?.querySelector(".cells");
    if (!map) return;
    const marker = map.querySelector(".marker");
    marker.replaceChildren();
    if (index === null) return;
    const columns = Number(map.dataset.columns);
    const frame = document.createElementNS(map.namespaceURI, "rect");
    const box = { x: index % columns - 0.3, y: Math.floor(index / columns) - 0.3, width: 1.6, height: 1.6 };
    for (const [name, value] of Object.entries(box)) frame.setAttribute(name, value);
    marker.append(frame);
  }

  function offerRun(form, id) {
    const offer = form.querySelector(".run-partition");
    if (!offer) return;
    offer.hidden = id === null;
    offer.querySelector("button").value = id ?? "";
  }

  async function refresh(form) {
    const query = queries.get(form);
    if (!query || query.isPending) return;
    let text = "The server of the election page did not respond.";
    let index = null;
    let id = null;
    query.isPending = true;
    try {
      const response = await fetch(query.url, { signal: AbortSignal.timeout(10000) });
      // A sign-in page or a proxy's error page is not an answer.
      const isAnswer = response.headers.get("Content-Type")?.startsWith("text/plain");
      text = isAnswer ? (await response.text()).trim() : "The request was rejected. Reload the page.";
      index = response.headers.get("Partition-Index");
      id = response.headers.get("Partition-Id");
    } catch {
      // The default text reports the failure.
    }
    query.isPending = false;
    if (queries.get(form) !== query) return;
    // The output is a live region, so writing the same text again would make a screen reader repeat it.
    const output = form.querySelector("output");
    if (output.textContent !== text) output.textContent = text;
    markCell(form, index);
    offerRun(form, id);
  }

  function lookUp(form, parameter) {
    const { election, service } = form.elements;
    const search = new URLSearchParams({ election: election.value, service: service.value, ...parameter });
    queries.set(form, { url: `${form.getAttribute("action")}?${search}` });
    offerRun(form, null);
    refresh(form);
  }

  // The answer and its button belong to the key that was found, which the field no longer shows.
  document.addEventListener("input", event => {
    const form = event.target.closest(".lookup");
    if (!form) return;
    queries.delete(form);
    form.querySelector("output").textContent = "";
    markCell(form, null);
    offerRun(form, null);
  });

  document.addEventListener("submit", event => {
    if (!event.target.matches(".lookup")) return;
    event.preventDefault();
    lookUp(event.target, { key: event.target.elements.key.value });
  });
  document.addEventListener("click", event => {
    const map = event.target.closest(".cells");
    if (!map) return;
    const { x, y } = new DOMPoint(event.clientX, event.clientY).matrixTransform(map.getScreenCTM().inverse());
    const columns = Number(map.dataset.columns);
    const index = Math.max(0, Math.floor(y)) * columns + Math.min(columns - 1, Math.max(0, Math.floor(x)));
    const form = map.closest(".partitions").querySelector(".lookup");
    form.elements.key.value = "";
    lookUp(form, { index });
  });
  setInterval(() => { if (!document.hidden) document.querySelectorAll(".lookup").forEach(refresh); }, refreshInterval);
})();
