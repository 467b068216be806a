// A named lock on one MySQL server. Replace the function bodies with calls to your own lock.
// Run it with: lockmark audit --on local:mysql --client my_lock.js
// @ts-nocheck: lockmark provides the modules when it starts this file.
"use strict";
const { performance } = require("node:perf_hooks");
const { setTimeout: sleep } = require("node:timers/promises");
const mysql = require("mysql2/promise");
const lockmark = require("lockmark");

// MySQL limits the name to 64 characters.
const TRY_LOCK = "SELECT GET_LOCK(?, 0) AS ok";
const UNLOCK = "SELECT RELEASE_LOCK(?) AS ok";

let pool;

/** @param {mysql.PoolConnection} connection @param {string} sql @param {string} name */
async function query(connection, sql, name) {
  try {
    const [rows] = await connection.query({ sql, timeout: 2000 }, [name]);
    return Boolean(rows[0].ok);
  } catch (error) {
    // The connection may hold the lock now. Closing it frees the lock.
    connection.destroy();
    throw error;
  }
}

lockmark.run({
  async connect(setup) {
    const { host, port, user, password, path: database } = setup;
    pool = mysql.createPool({
      host, port, user, password, database,
      ssl: setup.tls ? { rejectUnauthorized: setup.tlsVerify, verifyIdentity: true } : undefined,
      connectionLimit: 0, connectTimeout: 2000,
    });
    await pool.query("SELECT 1");
    setup.features.add("session-bound");
  },

  // The lock belongs to a connection, so that stays out of the pool until the release.
  async acquire(call) {
    const deadline = performance.now() + call.wait;
    const connection = await pool.getConnection();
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
