// Connects a lock client to lockmark. index.d.ts describes the API.
// Loading this module redirects process.stdout to standard error, because the protocol needs
// standard output for itself.
"use strict";
const { Plan } = require("./cycles.js");
const { Refused } = require("./errors.js");
const { Lock } = require("./lock.js");
const { Requests } = require("./requests.js");
const { traceOf } = require("./stack.js");

const CLOSE_MS = 2000;

/**
 * readline searches a long line again for each chunk, which is slow for a large batch of cycles.
 * @param {(line: string) => void} onLine
 */
function readLines(onLine) {
  let partial = "";
  process.stdin.setEncoding("utf8").on("data", (/** @type {string} */ chunk) => {
    const lines = chunk.split("\n");
    lines[0] = partial + lines[0];
    partial = lines.pop() ?? "";
    for (const line of lines) onLine(line);
  });
}

/** @param {import("./index.d.ts").Adapter | import("./index.d.ts").ScopedAdapter} adapter */
function run(adapter) {
  /** @type {Lock | undefined} */ let lock;
  /** @type {Requests} */ let requests;
  /** @type {Plan} */ let plan;
  let isClosing = false;

  async function close() {
    if (isClosing) return;
    isClosing = true;
    setTimeout(() => process.exit(0), CLOSE_MS);
    plan?.discard(false);
    try {
      await (lock && adapter.close?.());
    } catch (error) {
      console.error(`close: ${lock?.errors.redact(traceOf(error))}`);
    }
    process.exit(0);
  }

  readLines((line) => {
    const received = process.hrtime.bigint();
    const request = JSON.parse(line);
    if (isClosing) return;
    if (!lock) {
      lock = new Lock(adapter, request);
      requests = new Requests(lock);
      lock.connect();
    } else if (request.op === "cycles") {
      plan.accept(request);
    } else if (request.op === "plan") {
      plan = new Plan(lock, request);
      plan.start(request);
    } else if (request.op === "close") {
      close();
    } else {
      requests.accept(request, received);
    }
  });
  process.stdin.once("end", close);
}

module.exports = { run, Refused };
