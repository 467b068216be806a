/** The server and the settings of this process. Durations are in milliseconds. */
export interface Setup {
  readonly url: string;
  readonly scheme: string;
  /** Every address, as "host:port". `host` and `port` are those of the first. */
  readonly hosts: string[];
  readonly host: string;
  readonly port: number;
  readonly user: string;
  readonly password: string;
  readonly path: string;
  readonly sentinelUser: string;
  readonly sentinelPassword: string;
  readonly tls: boolean;
  readonly tlsVerify: boolean;
  readonly tlsCa: string;
  readonly tlsNames: Record<string, string>;
  readonly nat: Record<string, string>;
  readonly options: Record<string, string>;
  readonly run: string;
  readonly prefix: string;
  readonly instance: string;
  readonly clients: number;
  readonly lease: number;
  readonly sessionTimeout: number;
  readonly connectTimeout: number;
  /** `connect` may change the features, the version and the label. */
  features: Set<string>;
  version: string;
  label: string;
  /** If the library ignores `call.lease`, set this to the lease that it uses. */
  fixedLease?: number;
  /** Reports that the session was lost or is working again. */
  alive(alive: boolean): void;
}

/** One request. Durations are in milliseconds. */
export interface Call<Handle = unknown> {
  /** The key's name on the server. `key` is the same name without the prefix. */
  readonly name: string;
  readonly key: string;
  readonly client: number;
  readonly shared: boolean;
  readonly lease: number;
  readonly wait: number;
  readonly grace: number;
  /** Aborted when lockmark cancels this acquire or release. */
  readonly signal: AbortSignal;
  /** The client's latest handle for this key. `renew` may replace it. */
  handle?: Handle;
  /** Set this to report a fencing token. */
  token?: number | bigint;
  /** Set this to report the remaining lease. */
  valid?: number;
  /** Reports that the library said this lock was lost. It may be called at any time. */
  readonly lost: () => void;
}

type Awaitable<T> = T | Promise<T>;

/** The optional methods. An exception other than `Refused` means that the outcome is unknown. */
export interface AdapterBase<Handle = unknown> {
  connect?(setup: Setup): unknown;
  /** Extends the lease to `call.lease` from now. The result is as for `release`. */
  renew?(handle: Handle, call: Call<Handle>): unknown;
  /** Deletes the data of these keys from the server. */
  wipe?(names: string[]): unknown;
  /** Disconnects. The process exits after two seconds at most. */
  close?(): unknown;
}

/** A lock client with separate calls to acquire and to release. */
export interface Adapter<Handle = unknown> extends AdapterBase<Handle> {
  /** Returns a handle, which can be any value, or nothing without the lock. */
  acquire(call: Call<Handle>): Awaitable<Handle | null | undefined | false>;
  /**
   * Returns whether the client still owned the lock, or nothing if the library does not say. A
   * release that throws keeps its handle. An audit may also pass a handle that was already
   * released.
   */
  release(handle: Handle, call: Call<Handle>): unknown;
}

/**
 * Reports the grant, and resolves when lockmark releases the lock. `renew` receives the handle. If
 * the handle is an AbortSignal, an abort during the hold reports that the lock was lost.
 */
export type Hold<Handle = unknown> = (handle?: Handle) => Promise<undefined>;

/** A lock client whose library runs a callback while it holds the lock. */
export interface ScopedAdapter<Handle = unknown> extends AdapterBase<Handle> {
  /**
   * Awaits `hold` inside the library's callback, or returns without calling it if the lock was not
   * granted. After a hold, it may return whether the client still owned the lock.
   */
  withLock(call: Call<Handle>, hold: Hold<Handle>): Promise<unknown>;
}

export type Refusal = "busy" | "deadline" | "not_owner" | "unavailable" | "cancelled";

/** Throw this if a call certainly had no effect. */
export class Refused extends Error {
  constructor(why: Refusal);
  readonly why: Refusal;
}

/** Serves lockmark's requests until it closes the adapter, then exits the process. */
export function run<Handle>(adapter: Adapter<Handle> | ScopedAdapter<Handle>): void;
