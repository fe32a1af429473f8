# Sourced, not run. A lab is a set of network, mount and PID namespaces with no route to the outside. Its "machines" are
# runc containers on one bridge. Ending the lab's first process ends everything in it, and frees all its mounts.
# Expects the variable lab, the lab's name. Its files are in LAB, by default target/lab.
# shellcheck shell=bash disable=SC2154 # shares variables with its callers

recipes=$(CDPATH='' cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
home=${recipes%/e2e/lab}
LAB=${LAB:-$home/target/lab}
cache=$LAB/cache
work=$LAB/$lab
gateway=10.77.0.1
# A machine's first command. It refuses to manage the host's root cgroup, which in v1 is the only one with release_agent,
# and in v2 the only one without cgroup.type.
# shellcheck disable=SC2034 # for the callers
boot_systemd=(sh -ec 'cd /sys/fs/cgroup
  if [ -e cgroup.controllers ]; then test -e cgroup.type; else test ! -e cpu/release_agent; fi
  cd; exec /lib/systemd/systemd')

cannot_run() {
  echo "${0##*/}: the lab cannot run here: $*" >&2
  exit 2
}

# require PROGRAM...
require() {
  local program
  for program; do hash "$program" 2>/dev/null || cannot_run "$program is not installed"; done
}

# Checks that a lab can run, and downloads the machines' Debian 12 into the cache, unless it is there.
lab_prepare() {
  [ "$(id -u)" = 0 ] || cannot_run "it needs root"
  [ -w /sys/fs/cgroup/cgroup.procs ] || { [ -w /sys/fs/cgroup/cpu/tasks ] && [ -w /sys/fs/cgroup/unified/cgroup.procs ]; } ||
    cannot_run "it needs writable cgroups: v2, or v1 in the hybrid layout"
  require ip nsenter unshare python3 openssl
  unshare --mount --net --pid --fork true 2>/dev/null || cannot_run "it may not create namespaces"
  mkdir -p "$cache"
  [ ! -e "$cache/machine" ] || return 0
  require mmdebstrap
  rm -rf --one-file-system "$cache/machine.new"
  unshare --mount mmdebstrap --quiet --variant=minbase --dpkgopt='path-exclude=/usr/share/locale/*' \
    --include=systemd,dbus,openssh-server,openssh-client,openssl,procps,iproute2,iptables,curl \
    --include=containerd,runc,containernetworking-plugins bookworm "$cache/machine.new"
  mv "$cache/machine.new" "$cache/machine"
}

in_lab() { nsenter --target "$(<"$work/pid")" --mount --net --pid -- env -C "$PWD" "$@"; }

# daemon NAME COMMAND...: runs it in the lab's background.
daemon() { in_lab setsid -f "${@:2}" >"$work/$1.log" 2>&1 </dev/null; }

runc_() { in_lab "$cache/machine/usr/sbin/runc" "$@"; }

# on MACHINE COMMAND...
on() { runc_ exec "$@"; }

# await SECONDS COMMAND...
await() {
  local end=$((SECONDS + $1))
  until "${@:2}" >/dev/null 2>&1; do
    [ $SECONDS -lt $end ] || { echo "timed out: ${*:2}" >&2; return 1; }
    sleep 1
  done
}

# nth_block NUMBER: prints that code block of the Markdown on stdin.
nth_block() { awk -v wanted="$1" '/^```/ { open = !open; count += open; next } open && count == wanted'; }

# block HEADING NUMBER [PLACEHOLDER=VALUE]...: prints that block of a section of the file that `page` names.
block() {
  local text pair
  text=$(awk -v heading="$1" '/^```/ { open = !open }
    !open && /^#/ { sub(/^#+ /, ""); inside = $0 == heading } inside' "$home/$page" | nth_block "$2")
  [ -n "$text" ] || { echo "$page has no block $2 under '$1'" >&2; return 1; }
  for pair in "${@:3}"; do text=${text//"${pair%%=*}"/"${pair#*=}"}; done
  echo "$text"
}

lab_up() {
  lab_prepare
  mkdir -p "$cache/tools"
  [ ! -e "$work/pid" ] || { echo "the lab $lab is already up" >&2; return 1; }
  mkdir -p "$work"
  echo "nameserver $gateway" >"$work/resolv.conf"
  # The process id is read before /proc is replaced, so it is the one outside.
  setsid -f unshare --mount --net --pid --fork bash -ec '
    read -r pid _ </proc/self/stat
    mount -t proc proc /proc
    mount --bind "$1/resolv.conf" /etc/resolv.conf
    mount -t tmpfs tmpfs /run
    ip link set lo up
    ip link add lab type bridge
    ip address add "$2/24" dev lab
    ip link set lab up
    echo 1 >/proc/sys/net/ipv4/ip_forward
    echo $pid >"$1/pid"
    while :; do sleep 3600 & wait; done' lab "$work" $gateway >"$work/lab.log" 2>&1 </dev/null
  await 20 test -s "$work/pid"
}

# Starts SeaweedFS beside the machines, with the bucket "backups". Sets s3_settings to the variables that reach it.
lab_start_s3() {
  . "$home/e2e/lib/s3.sh"
  if [ ! -x "$cache/seaweedfs/bin/weed" ]; then
    require micromamba
    micromamba create -q -y -p "$cache/seaweedfs" --override-channels -c conda-forge seaweedfs >/dev/null
  fi
  s3_command "$work/s3" $gateway
  daemon s3 env PATH="$cache/seaweedfs/bin" "${command_line[@]}"
  await 120 in_lab "${s3_curl[@]}" -X PUT http://$gateway:8333/backups
  # shellcheck disable=SC2034 # for the callers
  s3_settings=$(s3_variables http://$gateway:8333)
}

lab_down() {
  local pid
  if [ -s "$work/pid" ]; then
    pid=$(<"$work/pid")
    if grep -qsF "$work" "/proc/$pid/cmdline"; then kill -KILL "$pid"; await 60 test ! -e "/proc/$pid"; fi
  fi
  find /sys/fs/cgroup -depth -type d -path "*/raftkv-lab-$lab-*" -exec rmdir {} +
  rm -rf --one-file-system "$work"
}

# machine_create NAME NUMBER: its disk, and its address 10.77.0.1NUMBER.
machine_create() {
  local dir=$work/machines/$1
  mkdir -p "$dir"/{root,upper,work,kubelet,containerd} "$work/shared"
  in_lab sh -ec "
    mount -t overlay overlay -o lowerdir=$cache/machine,upperdir=$dir/upper,workdir=$dir/work $dir/root
    ip netns add $1
    ip link add $1 type veth peer name eth0 netns $1
    ip link set $1 master lab up
    ip -n $1 link set lo up
    ip -n $1 address add 10.77.0.1$2/24 dev eth0
    ip -n $1 link set eth0 up
    ip -n $1 route add default via $gateway
    echo $1 >$dir/root/etc/hostname
    cp --remove-destination $work/resolv.conf $dir/root/etc/resolv.conf"
}

# machine_start NAME CGROUP_MOUNT_TYPE COMMAND...
# /sys and /proc/sys are read-only, and the machine cannot set the clock. It gets cgroups of its own. The mount type
# `cgroup` gives it the host's version, and `cgroup2` always v2.
machine_start() {
  local dir=$work/machines/$1
  python3 - "$dir" "$lab" "$work/shared" "$cache/tools" "$@" >"$dir/config.json" <<'END'
import json, sys
dir, lab, shared, tools, name, cgroup, *command = sys.argv[1:]
caps = ["CAP_" + c for c in """AUDIT_WRITE CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID IPC_OWNER KILL MKNOD NET_ADMIN
  NET_BIND_SERVICE NET_RAW SETFCAP SETGID SETPCAP SETUID SYS_ADMIN SYS_CHROOT SYS_NICE SYS_PTRACE""".split()]
def mount(to, type, *options): return {"destination": to, "type": type, "source": type, "options": options}
def bind(to, source, mode="rw"): return {"destination": to, "type": "bind", "source": source, "options": ["rbind", mode]}
print(json.dumps({
  "ociVersion": "1.0.2", "root": {"path": "root"}, "hostname": name,
  "process": {"args": command, "cwd": "/root", "user": {"uid": 0, "gid": 0},
    "env": ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/opt/tools/bin", "container=other", "HOME=/root"],
    "capabilities": {kind: caps for kind in ("bounding", "effective", "permitted")}},
  "mounts": [mount("/proc", "proc"), mount("/dev", "tmpfs", "mode=755"),
    mount("/dev/pts", "devpts", "newinstance", "ptmxmode=0666", "mode=0620", "gid=5"), mount("/dev/shm", "tmpfs"),
    mount("/dev/mqueue", "mqueue"), mount("/sys", "sysfs", "ro"), mount("/sys/fs/cgroup", cgroup, "rw"),
    mount("/run", "tmpfs", "mode=755"), bind("/shared", shared), bind("/opt/tools", tools, "ro"),
    bind("/var/lib/kubelet", dir + "/kubelet"), bind("/var/lib/containerd", dir + "/containerd")],
  "linux": {"cgroupsPath": f"raftkv-lab-{lab}-{name}", "readonlyPaths": ["/proc/sys", "/proc/sysrq-trigger"],
    "resources": {"devices": [{"allow": False, "access": "rwm"}]},
    "namespaces": [{"type": type} for type in ("pid", "ipc", "uts", "mount", "cgroup")]
      + [{"type": "network", "path": "/run/netns/" + name}]}}))
END
  runc_ run --detach --bundle "$dir" "$1" >>"$dir/console.log" 2>&1 </dev/null || { cat "$dir/console.log" >&2; return 1; }
}

# machine_stop NAME: like pulling the plug.
machine_stop() { runc_ delete --force "$1"; }
