// The lock of memory_lock.cjs, started from an ES module.
import { run } from "lockmark";
import lock from "./memory_lock.cjs";

run(lock);
