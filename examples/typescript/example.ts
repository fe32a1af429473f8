// Uses kv.v1 on a stock gRPC channel. docs/api.md explains how to run it.
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import * as grpc from "@grpc/grpc-js";
import { loadSync, type MethodDefinition } from "@grpc/proto-loader";
import type { ProtoGrpcType as AuthApi } from "./generated/auth.js";
import type { WatchResponse__Output as WatchResponse } from "./generated/kv/v1/WatchResponse.js";
import type { ProtoGrpcType as KvApi } from "./generated/kv.js";

type Method<Q, A> = Pick<
  MethodDefinition<Q, never, never, A>,
  "path" | "requestSerialize" | "responseDeserialize"
>;
const TEMPORARY = ["UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED", "DATA_LOSS", "UNAUTHENTICATED"];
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

/** A failed call. An error without details comes from the transport: its outcome is unknown. */
class KvError extends Error {
  reason: string;
  outcome: string;
  isTemporary: boolean;

  constructor(error: grpc.ServiceError) {
    super(error.details);
    const [status] = error.metadata.get("grpc-status-details-bin") as Buffer[];
    const details = status ? api.google.rpc.Status.deserialize(status).details : [];
    const packed = details.find((detail) => detail.type_url.endsWith("/google.rpc.ErrorInfo"));
    const info = packed && api.google.rpc.ErrorInfo.deserialize(packed.value);
    this.reason = info?.reason ?? grpc.status[error.code];
    this.outcome = info?.metadata.outcome ?? "UNKNOWN";
    this.isTemporary =
      TEMPORARY.includes(grpc.status[error.code]) || this.reason === "FUTURE_INDEX";
  }
}

function send<Q, A>(method: Method<Q, A>, request: Q, metadata: grpc.Metadata) {
  const { path, requestSerialize: write, responseDeserialize: read } = method;
  const options = { deadline: Date.now() + 3000 };
  return new Promise<A>((resolve, reject) =>
    kv.makeUnaryRequest(path, write, read, request, metadata, options, (error, response) =>
      response ? resolve(response) : reject(error),
    ),
  );
}

async function login(): Promise<grpc.Metadata> {
  token ||= (await send(Authenticate, user, new grpc.Metadata())).token;
  return grpc.Metadata.fromHttp2Headers({ token });
}

async function prepareRetry(error: KvError): Promise<void> {
  if (!error.isTemporary) throw error;
  if (error.reason === "UNAUTHENTICATED") token = "";
  console.error(`retrying after ${error.reason}: ${error.message}`);
  await sleep(100 + Math.random() * 200);
}

/** Repeats the same request for up to 30 s. That is safe for a write only with a client_id. */
async function call<Q, A>(method: Method<Q, A>, request: NoInfer<Q>): Promise<A> {
  const deadline = performance.now() + 30_000;
  let inDoubt = false;
  while (true) {
    try {
      return await send(method, request, await login());
    } catch (cause) {
      const error = new KvError(cause as grpc.ServiceError);
      inDoubt ||= error.outcome === "UNKNOWN"; // That attempt may still be applied.
      if (inDoubt && error.outcome === "NOT_APPLIED") error.outcome = "UNKNOWN";
      if (performance.now() > deadline) throw error;
      await prepareRetry(error);
    }
  }
}

/** Increments a counter exactly `times` times, even if responses are lost. */
async function count(key: string, times: number): Promise<void> {
  const session_start = (await call(Get, { key })).header?.applied_index;
  const client_id = randomUUID();
  // A new write gets a new number; a retry keeps it.
  for (let done = 0, seq_num = 1; done < times; seq_num++) {
    const { entry } = await call(Get, { key });
    const condition = entry ? { expected_mod_index: entry.mod_index } : { expected_absent: true };
    const value = String(BigInt(entry?.value ?? 0) + 1n);
    const write = { key, value, ...condition, client_id, seq_num, session_start };
    if ((await call(CompareAndSet, write)).succeeded) {
      console.log(value);
      done++;
    }
  }
}

/** Lists text keys at one index, and then keeps that copy up to date. */
async function follow(prefix: string): Promise<never> {
  let { index, header } = await call(Count, { prefix });
  const copy = new Map<string, string | undefined>();
  let page_token = "";
  do {
    const page = await call(List, { prefix, at_index: index, page_size: 1000, page_token });
    for (const entry of page.entries) copy.set(entry.key, entry.value);
    page_token = page.next_page_token;
  } while (page_token);
  while (true) {
    const watch = { prefix, from_index: `${BigInt(index) + 1n}`, cluster_id: header?.cluster_id };
    const batch: WatchResponse["events"] = []; // A new stream repeats an incomplete batch.
    try {
      const metadata = await login();
      metadata.set("hasleader", "true");
      for await (const message of kv.Watch(watch, metadata) as AsyncIterable<WatchResponse>) {
        for (const event of message.events) batch.push(event);
        if (message.more) continue;
        for (const { entry, deleted } of batch.splice(0)) {
          if (entry && deleted) copy.delete(entry.key);
          else if (entry) copy.set(entry.key, entry.value);
        }
        ({ index, header } = message);
        console.log(JSON.stringify({ node: header?.node_id, copy: Object.fromEntries(copy) }));
      }
    } catch (cause) {
      await prepareRetry(new KvError(cause as grpc.ServiceError));
    }
  }
}

async function mirror(prefix: string): Promise<never> {
  while (true) {
    await follow(prefix).catch((error: KvError) => {
      if (!error.isTemporary && !["COMPACTED", "CLUSTER_MISMATCH"].includes(error.reason))
        throw error;
    });
  }
}

function exit(message: string): never {
  console.error(message);
  process.exit(1);
}

const [command, name, times = ""] = process.argv.slice(2);
try {
  if (command === "count" && /^\d+$/.test(times)) await count(name, Number(times));
  else if (command === "mirror" && name !== undefined) await mirror(name);
  else exit("usage: example.js count KEY TIMES | mirror PREFIX");
  process.exit(0); // An attempt to connect to a frozen node would keep the process alive.
} catch (error) {
  if (!(error instanceof KvError)) throw error;
  exit(`${error.reason}, outcome ${error.outcome}: ${error.message}`);
}
