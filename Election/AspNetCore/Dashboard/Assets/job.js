// Keeps a job's page up to date by requesting it again. Without this script, the page shows the state at the time it
// was loaded.
import { handleCommands } from "./commands.js";
import { merge, parse } from "./merge.js";

const requestTimeout = 20000; // Longer than the server waits for the runs of a partitioned job.
const banner = document.getElementById("gone");
const job = document.getElementById("job");
let latestRequest = 0;

async function load() {
  try {
    const response = await fetch(job.dataset.link, { signal: AbortSignal.timeout(requestTimeout) });
    return parse(await response.text()).getElementById("job");
  } catch {
    return null;
  }
}

async function refresh() {
  const request = ++latestRequest;
  const updated = await load();
  if (request !== latestRequest) return;
  if (updated) merge(job, updated);
  else banner.textContent = "This page cannot be updated, and may be out of date. Retrying…";
  banner.hidden = updated !== null;
  document.body.classList.toggle("stale", updated === null);
}

async function poll() {
  if (!document.hidden) await refresh();
  setTimeout(poll, 1000 * job.dataset.refresh);
}

handleCommands(refresh);
setTimeout(poll, 1000 * job.dataset.refresh);
