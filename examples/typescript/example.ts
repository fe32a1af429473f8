// Uses kv.v1 on a stock gRPC channel. docs/api.md explains how to run it.
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import * as grpc from "@grpc/grpc-js";
import { loadSync, type MethodDefinition } from "@grpc/proto-loader";
import type { ProtoGrpcType as AuthApi } from "./generated/auth.js";
import type { Entry__Output as Entry } from "./generated/kv/v1/Entry.js";
import type { WatchResponse__Output as WatchResponse } from "./generated/kv/v1/WatchResponse.js";
import type { ProtoGrpcType as KvApi } from "./generated/kv.js";

type Method<Q, A> = Pick<
  MethodDefinition<Q, never, never, A>,
  "path" | "requestSerialize" | "responseDeserialize"
>;
const TEMPORARY = ["UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED", "DATA_LOSS", "UNAUTHENTICATED"];
const HISTORY_ERRORS = ["COMPACTED", "CLUSTER_MISMATCH", "FUTURE_INDEX"]; // List again.
const OPTIONS = {
  "grpc.ssl_target_name_override": "kv", // The name that all nodes' certificates share.
  "grpc.service_config": JSON.stringify({ loadBalancingConfig: [{ round_robin: {} }] }),
  "grpc.max_reconnect_backoff_ms": 2000,
  // Only pings detect a frozen node. Nodes allow one every 5 s.
  "grpc.keepalive_time_ms": 6000,
  "grpc.keepalive_timeout_ms": 2000,
  "grpc.keepalive_permit_without_calls": 1,
};

const definition = loadSync(["kv/v1/kv.proto", "etcd/auth.proto"], {
  includeDirs: ["../../proto", "../../proto/third_party"],
  keepCase: true, // Otherwise fields such as client_id are silently dropped.
  longs: String, // A number cannot hold a lease id.
  defaults: true,
});
const api = grpc.loadPackageDefinition(definition) as unknown as KvApi & AuthApi;
const env = (name: string) => process.env[name] ?? exit(`${name} is not set`);
const pem = (name: string) => readFileSync(env(`KV_TLS_${name}`));
const tls = grpc.credentials.createSsl(pem("CA"), pem("KEY"), pem("CERT"));
const kv = new api.kv.v1.KvService(env("KV_TARGET"), tls, OPTIONS);
const { Get, CompareAndSet, Count, List } = api.kv.v1.KvService.service;
const { Authenticate } = api.etcdserverpb.Auth.service;
const user = { name: env("KV_USER"), password: env("KV_PASSWORD") };
let token = "";

function send<Q, A>(method: Method<Q, A>, request: NoInfer<Q>, metadata = new grpc.Metadata()) {
  const { path, requestSerialize: write, responseDeserialize: read } = method;
  const options = { deadline: Date.now() + 3000 };
  return new Promise<A>((resolve, reject) =>
    kv.makeUnaryRequest(path, write, read, request, metadata, options, (error, response) =>
      response ? resolve(response) : reject(error),
    ),
  );
}

async function login(headers = {}): Promise<grpc.Metadata> {
  token ||= (await send(Authenticate, user)).token;
  return grpc.Metadata.fromHttp2Headers({ token, ...headers });
}

/** Returns the error's reason. Exits if another attempt cannot help, or after 100 retries. */
async function prepareRetry(error: grpc.ServiceError, retries = 0): Promise<string> {
  if (!error.metadata) throw error; // It does not come from gRPC.
  const [status] = error.metadata.get("grpc-status-details-bin") as Buffer[];
  const details = status ? api.google.rpc.Status.deserialize(status).details : [];
  const packed = details.find((detail) => detail.type_url.endsWith(".ErrorInfo"));
  const info = packed && api.google.rpc.ErrorInfo.deserialize(packed.value);
  const reason = info?.reason ?? grpc.status[error.code];
  let outcome = info?.metadata.outcome ?? "UNKNOWN";
  // A failed login, for example, says nothing about earlier attempts.
  if (retries > 0 && outcome === "NOT_APPLIED") outcome = "UNKNOWN";
  const mayPass = TEMPORARY.includes(grpc.status[error.code]) || HISTORY_ERRORS.includes(reason);
  if (!mayPass || retries === 100) exit(`${reason}, outcome ${outcome}: ${error.details}`);
  if (reason === "UNAUTHENTICATED") token = "";
  console.error(`retrying after ${reason}: ${error.details}`);
  return sleep(300, reason);
}

/** Retries with the same request. That is safe for a write only with a client_id. */
async function call<Q, A>(method: Method<Q, A>, request: NoInfer<Q>): Promise<A> {
  for (let retries = 0; ; retries++) {
    try {
      return await send(method, request, await login());
    } catch (error) {
      await prepareRetry(error as grpc.ServiceError, retries);
    }
  }
}

/** A key that is not UTF-8 comes in a field of its own. */
const keyOf = (entry: Entry) => entry.key || `0x${entry.bytes_key.toString("hex")}`;

/** A value comes as it was stored: as text, or as bytes. */
const textOf = (entry: Entry) => entry.value ?? entry.bytes_value?.toString() ?? "";

/** Increments a counter exactly `times` times, even if responses are lost. */
async function count(key: string, times: number): Promise<void> {
  const session_start = (await call(Get, { key })).header?.applied_index;
  const client_id = randomUUID();
  // A new write gets a new number; a retry keeps it.
  for (let done = 0, seq_num = 1; done < times; seq_num++) {
    const { entry } = await call(Get, { key });
    const condition = entry ? { expected_mod_index: entry.mod_index } : { expected_absent: true };
    const value = entry ? String(BigInt(textOf(entry) || Number.NaN) + 1n) : "1";
    const write = { key, value, ...condition, client_id, seq_num, session_start };
    if (!(await call(CompareAndSet, write)).succeeded) continue;
    console.log(value);
    done++;
  }
}

/** Lists the keys at one index. Returns them, and the watch that continues from there. */
async function load(prefix: string) {
  const { index, header } = await send(Count, { prefix }, await login());
  const watch = { prefix, from_index: `${BigInt(index) + 1n}`, cluster_id: header?.cluster_id };
  const listing = { prefix, at_index: index, page_size: 1000, page_token: "" };
  const copy = new Map<string, string>();
  do {
    const page = await send(List, listing, await login());
    for (const entry of page.entries) copy.set(keyOf(entry), textOf(entry));
    listing.page_token = page.next_page_token;
  } while (listing.page_token);
  return { copy, watch };
}

/** Keeps a local copy up to date. */
async function mirror(prefix: string): Promise<never> {
  let state: Awaited<ReturnType<typeof load>> | undefined;
  while (true) {
    const batch: WatchResponse["events"] = []; // A new stream repeats an incomplete batch.
    try {
      state ??= await load(prefix);
      const { copy, watch } = state;
      const stream = kv.Watch(watch, await login({ hasleader: "true" }));
      for await (const { events, more, index, header } of stream as AsyncIterable<WatchResponse>) {
        for (const event of events) batch.push(event);
        if (more) continue;
        for (const { entry, deleted } of batch.splice(0)) {
          if (entry && deleted) copy.delete(keyOf(entry));
          else if (entry) copy.set(keyOf(entry), textOf(entry));
        }
        watch.from_index = `${BigInt(index) + 1n}`;
        console.log(JSON.stringify({ node: header?.node_id, copy: Object.fromEntries(copy) }));
      }
    } catch (error) {
      const reason = await prepareRetry(error as grpc.ServiceError);
      if (HISTORY_ERRORS.includes(reason)) state = undefined;
    }
  }
}

function exit(message: string): never {
  console.error(message);
  process.exit(1);
}

const [command, name, times = ""] = process.argv.slice(2);
if (command === "count" && /^\d+$/.test(times)) await count(name, Number(times));
else if (command === "mirror" && name !== undefined) await mirror(name);
else exit("usage: example.js count KEY TIMES | mirror PREFIX");
process.exit(0); // An attempt to connect to a frozen node would keep the process alive.
