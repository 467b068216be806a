// node-redlock 4 and 5 with ioredis. With the option retries=off, each call makes one attempt.
"use strict";
const fs = require("node:fs");
const Redis = require("ioredis");
const lockmark = require("lockmark");
const library = require("redlock");

const Redlock = library.default ?? library;
const UNLIMITED = -1;

let nodes, ownRetries;

// redlock does not export its package.json, so require() cannot load it.
function versionOf(name) {
  const manifest = fs.readFileSync(`${__dirname}/node_modules/${name}/package.json`);
  return JSON.parse(manifest).version.replace("v", "");
}

function connectTo(address, setup) {
  const [, host, port] = /^\[?(.*?)\]?:(\d+)$/.exec(address);
  const node = new Redis({
    host,
    port: Number(port),
    username: setup.user || undefined,
    password: setup.password || undefined,
    db: Number(setup.path),
    tls: setup.tls ? { rejectUnauthorized: setup.tlsVerify } : undefined,
  });
  return node.on("error", (error) => console.error(`${address}: ${error.message}`));
}

function reachMajority(setup) {
  return new Promise((resolve, reject) => {
    setTimeout(() => reject(new Error(`no reply from ${setup.hosts}`)), setup.connectTimeout);
    let replies = 0;
    const count = () => ++replies > nodes.length / 2 && resolve();
    for (const node of nodes) node.ping().then(count, () => {});
  });
}

// The library limits retries only by number. It reads these settings before each retry, so a getter
// can end its loop at a deadline without changing its delays.
function stopRetriesAfter(redlock, wait) {
  const deadline = performance.now() + wait;
  const isOver = () => performance.now() >= deadline;
  const { retryCount, retryDelay } = redlock.settings ?? redlock;
  if (!redlock.settings) {
    Object.defineProperty(redlock, "retryCount", { get: () => (isOver() ? 0 : retryCount) });
    return;
  }
  // Throw only once, because the library reads the settings again to undo a failed acquire.
  let stopped = false;
  Object.defineProperty(redlock.settings, "retryDelay", {
    get() {
      if (stopped || !isOver()) return retryDelay;
      stopped = true;
      throw new library.ExecutionError("The wait has ended.", []);
    },
  });
}

// Runs one library call. Returns false if the nodes refused it, and throws if they only failed.
async function attempt(call, retryCount, operation) {
  const redlock = new Redlock(nodes, { retryCount: ownRetries ? retryCount : 0 });
  if (ownRetries) stopRetriesAfter(redlock, call.wait);
  let refused = false;
  let failure;
  redlock.on(redlock.settings ? "error" : "clientError", (error) => {
    if (error.name === "ResourceLockedError") refused = true;
    else failure = error;
  });
  try {
    return await operation(redlock);
  } catch (error) {
    if (!["ExecutionError", "LockError"].includes(error.name)) throw error;
    if (failure && !refused) throw failure;
    return false;
  }
}

function granted(lock, call) {
  if (lock) {
    call.handle = lock;
    call.valid = lock.expiration - Date.now();
  }
  return lock;
}

lockmark.run({
  async connect(setup) {
    ownRetries = setup.options.retries !== "off";
    nodes = setup.hosts.map((address) => connectTo(address, setup));
    await reachMajority(setup);
    setup.version = `node-redlock ${versionOf("redlock")}, ioredis ${versionOf("ioredis")}`;
    setup.features.add("validity");
    if (!ownRetries) setup.features.delete("server-side wait");
  },

  acquire: async (call) =>
    granted(await attempt(call, UNLIMITED, (r) => r.acquire([call.name], call.lease)), call),

  renew: async (lock, call) =>
    granted(await attempt(call, undefined, (r) => r.extend(lock, call.lease)), call),

  release: (lock, call) => attempt(call, undefined, (r) => r.release(lock).then(() => true)),

  async wipe(names) {
    if (names.length > 0) await Promise.all(nodes.map((node) => node.del(names)));
  },
});
