// A lease lock on one Redis server. Replace the function bodies with calls to your own lock.
// Run it with: lockmark audit --on local:redis --client my_lock.js
// @ts-nocheck: lockmark provides the modules when it starts this file.
"use strict";
const { randomUUID } = require("node:crypto");
const { performance } = require("node:perf_hooks");
const { setTimeout: sleep } = require("node:timers/promises");
const { Redis } = require("ioredis");
const lockmark = require("lockmark");

const IF_OWNER = "if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end ";
const RELEASE = IF_OWNER + "return redis.call('DEL', KEYS[1])";
const RENEW = IF_OWNER + "return redis.call('PEXPIRE', KEYS[1], ARGV[2])";

let options;
const connections = [];
const redis = (client) => (connections[client] ??= new Redis(options).on("error", () => {}));

lockmark.run({
  async connect(setup) {
    options = {
      host: setup.host, port: setup.port, db: Number(setup.path), tls: setup.tls ? {} : undefined,
      username: setup.user, password: setup.password,
      socketTimeout: Math.min(1000, setup.lease / 2), retryStrategy: () => 50,
      // No automatic retries: a repeated SET NX would mistake its own key for another client's.
      maxRetriesPerRequest: 0, autoResendUnfulfilledCommands: false,
    };
    await redis(0).ping();
    setup.features.add("validity");
  },

  async acquire(call) {
    const owner = randomUUID(), deadline = performance.now() + call.wait;
    for (;;) {
      const sent = performance.now();
      if (await redis(call.client).set(call.name, owner, "PX", call.lease, "NX")) {
        call.valid = sent + call.lease - performance.now();
        return owner;
      }
      if (performance.now() >= deadline) return null;
      await sleep(10);
    }
  },

  release: (owner, call) => redis(call.client).eval(RELEASE, 1, call.name, owner),

  async renew(owner, call) {
    const sent = performance.now();
    const renewed = await redis(call.client).eval(RENEW, 1, call.name, owner, call.lease);
    call.valid = sent + call.lease - performance.now();
    return renewed;
  },

  async wipe(names) {
    if (names.length > 0) await redis(0).del(names);
  },
});
