# Sourced by check, not run. A stand-in for the kubelet and the cluster's DNS: it runs each pod that the
# apiserver lists as a process of this machine, with the pod's command, environment, probes and DNS name.
# Pod NAME-N runs in the network namespace nodeN. Volumes are directories, and paths into them are rewritten.
# The image, the security context and the resource limits are not applied.
#
# Expects the variable namespace.

# Prints a pod's variables and then its command, a word per line. Expands $(NAME) as the kubelet does.
command_filter='
  def field($path): if $path == "metadata.name" then .metadata.name
    else .metadata.labels[$path | capture("^metadata.labels\\[.(?<key>.*).\\]$").key] end;
  def expand($variables): gsub("\\$\\((?<name>\\w+)\\)"; $variables[.name] // "$(\(.name))");
  . as $pod | .spec.containers[0] as $container
  | def relocate: . as $word
      | if any($container.volumeMounts[].mountPath; . as $mount | $word + "/" | startswith($mount + "/"))
        then $root + $word else $word end;
  (reduce $container.env[] as $entry ({}; . as $known
    | .[$entry.name] = if $entry.valueFrom.configMapKeyRef then $entry.valueFrom.configMapKeyRef as $ref
        | $maps.items[] | select(.metadata.name == $ref.name) | .data[$ref.key]
      elif $entry.valueFrom then $pod | field($entry.valueFrom.fieldRef.fieldPath)
      else $entry.value | expand($known) end)) as $variables
  | ($variables | to_entries[] | "\(.key)=\(.value | relocate)"),
    ($container.command[] | expand($variables) | relocate)'

# Prints the path, kind and source of each of a pod's mounts.
mounts_filter='
  .spec.volumes as $volumes | .spec.containers[0].volumeMounts[] | . as $mount
  | $volumes[] | select(.name == $mount.name) | $mount.mountPath + " "
  + if .secret then "secret " + .secret.secretName
    elif .persistentVolumeClaim then "claim " + .persistentVolumeClaim.claimName else "empty" end'

# Prints the DNS names of a pod. A Service that selects it leads to it while it is ready, or always if the
# Service publishes addresses that are not ready. Only a headless Service gives the pod a name of its own.
names_filter='
  $pod[0] as $pod | .items[] | select(.spec.selector | to_entries | all($pod.metadata.labels[.key] == .value))
  | select($ready or .spec.publishNotReadyAddresses)
  | "\(.metadata.name).\(.metadata.namespace).svc.cluster.local" as $service
  | $service, (select(.spec.clusterIP == "None" and .metadata.name == $pod.spec.subdomain)
    | "\($pod.spec.hostname).\($service)")'

probe_filter='
  .spec.containers[0] as $container | $container[$kind + "Probe"].httpGet as $get
  | $container.ports[] | select(.name == $get.port)
  | "\($get.scheme | ascii_downcase)://\($address):\(.containerPort)\($get.path)"'

kube() { kubectl --namespace "$namespace" "$@"; }

# Replaces /etc/hosts, in this script's mount namespace only.
start_dns() {
  mkdir "$work/dns"
  echo "127.0.0.1 localhost $HOSTNAME" | tee "$work/dns/localhost" >"$work/hosts"
  mount --bind "$work/hosts" /etc/hosts
}

# publish POD READY
publish() {
  kube get services --output json | jq -r --slurpfile pod "$work/$1.json" --argjson ready "$2" "$names_filter" |
    sed "s/^/$(address "${1##*-}") /" >"$work/dns/$1"
  cat "$work"/dns/* >"$work/hosts"
}

# prepare POD: fetches the pod, provides its volumes, and sets words to a command that runs it.
prepare() {
  local root=$work/pods/$1 path kind source file content
  kube get pod "$1" --output json >"$work/$1.json"
  rm -rf "$root"
  mkdir -p "$root"
  while read -r path kind source; do
    case $kind in
      empty) mkdir "$root$path" ;;
      claim)
        mkdir -p "$work/claims/$source/lost+found"
        ln -s "$work/claims/$source" "$root$path" ;;
      secret)
        mkdir "$root$path"
        kube get secret "$source" --output json | jq -r '.data | to_entries[] | "\(.key) \(.value)"' |
          while read -r file content; do base64 -d <<<"$content" >"$root$path/$file"; done ;;
    esac
  done < <(jq -r "$mounts_filter" "$work/$1.json")
  jq -r --arg root "$root" --argjson maps "$(kube get configmaps --output json)" "$command_filter" \
    "$work/$1.json" >"$work/$1.words"
  mapfile -t words <"$work/$1.words"
  words=(env -u KV_ENDPOINTS "PATH=$home/bin:$PATH" "${words[@]}")
}

pod_start() {
  prepare "$1"
  publish "$1" false
  ip netns exec "node${1##*-}" "${words[@]}" >>"$work/$1.out" 2>&1 </dev/null &
  components[$1]=$!
}

# Fails unless the process exits with code 0 on SIGTERM.
pod_stop() {
  local pid=${components[$1]}
  unset "components[$1]"
  kill -s TERM "$pid"
  wait "$pid" || fail "$1 exited with code $? on SIGTERM"
  rm "$work/dns/$1"
  cat "$work"/dns/* >"$work/hosts"
}

# probe KIND POD...: whether all pods pass their startup, liveness or readiness probe. Like the kubelet, it
# connects to the pod's IP address, has no certificate, and does not verify the pod's.
probe() {
  local pod url
  for pod in "${@:2}"; do
    url=$(jq -r --arg kind "$1" --arg address "$(address "${pod##*-}")" "$probe_filter" "$work/$pod.json")
    curl --disable --no-progress-meter --fail --noproxy '*' --insecure --max-time 5 --output /dev/null "$url" ||
      return 1
  done
}
