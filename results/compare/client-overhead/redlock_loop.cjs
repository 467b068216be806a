// redlock_loop.cjs HOST PORT THREADS WARMUP_SECONDS SECONDS: the library calls of
// clients/node/redlock.js in plain async loops. NODE_PATH must name the node_modules of that client.
"use strict";
const { createRequire } = require("node:module");

// These packages are not installed where this file is type-checked.
const load = createRequire(__filename);
const Redis = load("ioredis");
const Redlock = load("redlock").default;

const LEASE_MS = 30_000;
const [host, ...numbers] = process.argv.slice(2);
const [port, loops, warmup, seconds] = numbers.map(Number);
if (!(seconds > 0)) {
  console.error("usage: redlock_loop.cjs HOST PORT THREADS WARMUP_SECONDS SECONDS");
  process.exit(2);
}

async function main() {
  const node = new Redis({ host, port, db: 0 });
  await node.ping();
  // The default delay of 200 ms makes five retries a wait of about 1 s.
  const redlock = new Redlock([node], { retryCount: 5 });
  const from = performance.now() + warmup * 1000;
  const until = from + seconds * 1000;
  /** @type {number[]} */
  const latencies = [];

  /** @param {string} key */
  async function loop(key) {
    for (let began = performance.now(); began < until; began = performance.now()) {
      const lock = await redlock.acquire([key], LEASE_MS);
      if (began >= from) latencies.push(performance.now() - began);
      await redlock.release(lock);
    }
  }

  await Promise.all(Array.from({ length: loops }, (_, n) => loop(`loop:${process.pid}:${n}`)));
  node.disconnect();
  const p50 = Float64Array.from(latencies).sort()[latencies.length >> 1];
  const result = { cycles_per_s: latencies.length / seconds, p50_ns: Math.round(p50 * 1e6) };
  console.log(JSON.stringify(result));
}

main();
