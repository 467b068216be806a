// node-redlock 4 and 5 with ioredis. With the option retries=off, each call makes one attempt.
"use strict";
const fs = require("node:fs");
const Redis = require("ioredis");
const lockmark = require("lockmark");
const library = require("redlock");

const Redlock = library.default ?? library;
const UNLIMITED = -1;

let nodes, ownRetries, AcquireAttempt, OtherAttempt;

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

// The library limits retries only by number. It reads its settings before each retry, so a getter
// can end its loop at a deadline without changing its delays.
class SettingsWithDeadline {
  #usual;
  #deadline;

  constructor(usual, deadline) {
    this.#usual = usual;
    this.#deadline = deadline;
    this.driftFactor = usual.driftFactor;
    this.retryCount = usual.retryCount;
    this.retryJitter = usual.retryJitter;
  }

  get retryDelay() {
    if (performance.now() < this.#deadline) return this.#usual.retryDelay;
    throw new library.ExecutionError("The wait has ended.", []);
  }
}

function stopRetriesAfter(redlock, wait) {
  const deadline = performance.now() + wait;
  if (redlock.settings) {
    redlock.settings = new SettingsWithDeadline(redlock.settings, deadline);
    return;
  }
  const { retryCount } = redlock;
  const get = () => (performance.now() < deadline ? retryCount : 0);
  Object.defineProperty(redlock, "retryCount", { get });
}

// Each call needs its own deadline and errors. It gets them from an object that inherits from the
// shared Redlock, because a new one would hash three scripts, which an application does only once.
function attemptsOn(shared) {
  class Attempt {
    refused = false;
    failure = undefined;

    constructor(call) {
      if (ownRetries) stopRetriesAfter(this, call.wait);
    }

    emit(_event, error) {
      if (error.name === "ResourceLockedError") this.refused = true;
      else this.failure = error;
    }

    // Returns false if the nodes refused the call, and throws if they only failed.
    resultAfter(error) {
      if (!["ExecutionError", "LockError"].includes(error.name)) throw error;
      if (this.failure && !this.refused) throw this.failure;
      return false;
    }
  }
  Object.setPrototypeOf(Attempt.prototype, shared);
  return Attempt;
}

// Attempt relies on undocumented behavior: the library calls this.emit, and reads its settings
// before each retry. This checks both on a closed connection, which sends nothing.
async function checkAttempts() {
  const closed = nodes[0].duplicate({ lazyConnect: true });
  closed.disconnect();
  async function countErrors(retryCount) {
    const Attempt = attemptsOn(new Redlock([closed], { retryCount, retryDelay: 0 }));
    const attempt = new Attempt({ wait: 0 });
    let errors = 0;
    attempt.emit = (_event, error) => (errors += error instanceof Error);
    try {
      await attempt.acquire(["probe"], 1000);
    } catch {
      // Every attempt on a closed connection fails.
    }
    return errors;
  }
  const errors = await countErrors(0);
  const title = `node-redlock ${versionOf("redlock")}`;
  const advice = "use node_redlock@5.0.0-beta.2";
  if (errors === 0) throw new Error(`cannot observe the errors of ${title}; ${advice}`);
  if (ownRetries && (await countErrors(1)) !== errors) {
    throw new Error(`cannot end the retries of ${title} at a deadline; ${advice} or retries=off`);
  }
}

// lockmark has checked the values, and gives durations in milliseconds, as in "200ms".
function settingsIn(options) {
  const names = {
    retryCount: "retry_count",
    retryDelay: "retry_delay",
    retryJitter: "retry_jitter",
    driftFactor: "drift_factor",
  };
  const settings = ownRetries ? {} : { retryCount: 0 };
  for (const [setting, option] of Object.entries(names)) {
    if (options[option]) settings[setting] = parseFloat(options[option]);
  }
  return settings;
}

function granted(lock, call) {
  call.handle = lock;
  call.valid = lock.expiration - Date.now();
  return lock;
}

lockmark.run({
  async connect(setup) {
    ownRetries = setup.options.retries !== "off";
    nodes = setup.hosts.map((address) => connectTo(address, setup));
    const settings = settingsIn(setup.options);
    AcquireAttempt = attemptsOn(new Redlock(nodes, { retryCount: UNLIMITED, ...settings }));
    OtherAttempt = attemptsOn(new Redlock(nodes, settings));
    await checkAttempts();
    await reachMajority(setup);
    setup.version = `node-redlock ${versionOf("redlock")}, ioredis ${versionOf("ioredis")}`;
    setup.features.add("validity");
    if (!ownRetries) setup.features.delete("server-side wait");
  },

  async acquire(call) {
    const attempt = new AcquireAttempt(call);
    try {
      return granted(await attempt.acquire([call.name], call.lease), call);
    } catch (error) {
      return attempt.resultAfter(error);
    }
  },

  async renew(lock, call) {
    const attempt = new OtherAttempt(call);
    try {
      return granted(await attempt.extend(lock, call.lease), call);
    } catch (error) {
      return attempt.resultAfter(error);
    }
  },

  async release(lock, call) {
    const attempt = new OtherAttempt(call);
    try {
      await attempt.release(lock);
      return true;
    } catch (error) {
      return attempt.resultAfter(error);
    }
  },

  async wipe(names) {
    if (names.length > 0) await Promise.all(nodes.map((node) => node.del(names)));
  },
});
