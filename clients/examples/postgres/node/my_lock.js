// A PostgreSQL advisory lock. Replace the function bodies with calls to your own lock.
// Run it with: lockmark audit --on local:postgres --client my_lock.js
// @ts-nocheck: lockmark provides the modules when it starts this file.
"use strict";
const { performance } = require("node:perf_hooks");
const { setTimeout: sleep } = require("node:timers/promises");
const pg = require("pg");
const lockmark = require("lockmark");

const TRY_LOCK = "SELECT pg_try_advisory_lock(hashtextextended($1, 0)) AS ok";
const UNLOCK = "SELECT pg_advisory_unlock(hashtextextended($1, 0)) AS ok";

let pool;

/** @param {pg.PoolClient} connection @param {string} sql @param {string} name */
async function query(connection, sql, name) {
  try {
    const { rows } = await connection.query(sql, [name]);
    return Boolean(rows[0].ok);
  } catch (error) {
    // The connection may hold the lock now. Closing it frees the lock.
    connection.release(true);
    throw error;
  }
}

lockmark.run({
  async connect(setup) {
    const { host, port, user, password, path: database } = setup;
    pool = new pg.Pool({
      host, port, user, password, database,
      ssl: setup.tls && { rejectUnauthorized: setup.tlsVerify },
      max: Infinity, connectionTimeoutMillis: 2000, query_timeout: 2000,
    });
    // Without these listeners, a lost connection would end the process.
    pool.on("error", () => {}).on("connect", (connection) => connection.on("error", () => {}));
    await pool.query("SELECT 1");
    setup.features.add("session-bound");
  },

  // The lock belongs to a connection, so that stays out of the pool until the release.
  async acquire(call) {
    const deadline = performance.now() + call.wait;
    const connection = await pool.connect();
    while (!(await query(connection, TRY_LOCK, call.name))) {
      if (performance.now() >= deadline) {
        connection.release();
        return null;
      }
      await sleep(10);
    }
    return { connection };
  },

  async release(hold, call) {
    const { connection } = hold;
    if (!connection) return false;
    hold.connection = null;
    const owned = await query(connection, UNLOCK, call.name);
    connection.release();
    return owned;
  },
});
