// Sends a put of 5 MiB with grpc-js, and prints the error's code, reason and outcome. Run by languages.py.
const { readFileSync } = require("node:fs");
const grpc = require("@grpc/grpc-js");
const { loadSync } = require("@grpc/proto-loader");

const includeDirs = ["../../proto", "../../proto/third_party"];
const api = grpc.loadPackageDefinition(loadSync("kv/v1/kv.proto", { includeDirs, keepCase: true }));
const pem = (name) => readFileSync(process.env[`KV_TLS_${name}`]);
const tls = grpc.credentials.createSsl(pem("CA"), pem("KEY"), pem("CERT"));
const kv = new api.kv.v1.KvService(process.env.KV_TARGET, tls, { "grpc.ssl_target_name_override": "kv" });

kv.Put({ key: "large", value: "x".repeat(5 << 20) }, (error) => {
  const [status] = error.metadata.get("grpc-status-details-bin");
  const info = api.google.rpc.ErrorInfo.deserialize(api.google.rpc.Status.deserialize(status).details[0].value);
  console.log(grpc.status[error.code], info.reason, info.metadata.outcome);
  kv.close();
});
