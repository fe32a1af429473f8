# Sourced, not run. SeaweedFS as a real S3 server, for scripts that run in a network namespace without a route out.
# shellcheck shell=bash disable=SC2034 # shares variables with its callers

s3_key=writer
s3_secret=secret-of-the-writer

# s3_command DIRECTORY ADDRESS: sets the array command_line. S3 is on port 8333. The user reader cannot write.
s3_command() {
  # Its parts talk through sockets in /tmp that are named after their ports, so two servers with the same ports would mix.
  local port=$((10000 + RANDOM % 2500 * 4))
  mkdir -p "$1"
  cat >"$1/users.json" <<END
{"identities": [
  {"name": "writer", "credentials": [{"accessKey": "$s3_key", "secretKey": "$s3_secret"}], "actions": ["Admin"]},
  {"name": "keeper", "credentials": [{"accessKey": "keeper", "secretKey": "$s3_secret"}], "actions": ["Read", "List", "Write"]},
  {"name": "reader", "credentials": [{"accessKey": "reader", "secretKey": "$s3_secret"}], "actions": ["Read", "List"]}]}
END
  command_line=(weed -logtostderr server -dir "$1" -ip "$2" -ip.bind "$2" -master.telemetry=false -volume.max 100
    -master.volumeSizeLimitMB 1000 -filer.localSocket "$1/filer.sock" -s3 -s3.localSocket "$1/s3.sock" -s3.port.iceberg 0
    -master.port "$port" -volume.port $((port + 1)) -filer.port $((port + 2)) -s3.port.grpc $((port + 3))
    -s3.config "$1/users.json")
}

# s3_variables URL: prints what points the AWS SDK at that server, and at no other.
s3_variables() {
  printf '%s\n' "AWS_ENDPOINT_URL=$1" "AWS_ACCESS_KEY_ID=$s3_key" "AWS_SECRET_ACCESS_KEY=$s3_secret" \
    AWS_EC2_METADATA_DISABLED=true AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null
}

# use_s3 URL: exports them, instead of the user's own.
use_s3() {
  unset "${!AWS_@}"
  # shellcheck disable=SC2046 # a list
  export $(s3_variables "$1")
}

# The start of a signed request.
s3_curl=(curl -fsS --noproxy '*' --aws-sigv4 aws:amz:us-east-1:s3 --user "$s3_key:$s3_secret" -H x-amz-content-sha256:UNSIGNED-PAYLOAD)
