# Sourced by kv-server for `kv-server health`, not run. The node writes its health to a file in its data
# directory every second (class raftkv.server.HealthFile). This script reads the file with shell builtins
# only. Starting Java for each check would take half a second of processor time, and the check would fail on a
# busy machine.
# shellcheck shell=sh

health_usage() {
  cat <<'END'
Checks whether a local node is ready, without starting Java.

  kv-server health [--data-dir DIR | --config FILE]

  --data-dir DIR   the node's data directory; default: KV_DATA_DIR, else
                   data/node<id> with KV_ID
  --config FILE    the node's configuration file, for its data-dir or id;
                   default: KV_CONFIG

Exit codes: 0 ready; 1 not ready, or silent for 5 seconds; 2 invalid options.
END
}

not_serving() {
  printf 'kv-server: %s\n' "$1" >&2
  exit 1
}

health() {
  data=${KV_DATA_DIR:-}
  id=${KV_ID:-}
  config=${KV_CONFIG:-}
  while [ $# -gt 0 ]; do
    case $1 in
      -h | --help) health_usage; exit 0 ;;
      --data-dir=*) data=${1#*=} ;;
      --id=*) id=${1#*=} ;;
      --config=*) config=${1#*=} ;;
      --data-dir | --id | --config)
        [ $# -gt 1 ] || die "health: $1 needs a value"
        case $1 in --id) id=$2 ;; --config) config=$2 ;; *) data=$2 ;; esac
        shift ;;
      *) die "health: unexpected argument '$1'; see kv-server health --help" ;;
    esac
    shift
  done
  if [ -z "$data" ] && [ -n "$config" ]; then read_config "$config"; fi
  case $data in \~ | \~/*) [ -e "$data" ] || data=${HOME:-}${data#?} ;; esac
  if [ -z "$data" ]; then
    [ -n "$id" ] || die "health: --data-dir is required (or use --config, or set KV_DATA_DIR)"
    data=data/node$id
  fi
  read_health "$data/health"
  age_of_health
  if [ "$age" -lt 0 ] || [ "$age" -ge 5 ]; then
    not_serving "the node has been silent for $age s: it has exited, is stalled, or cannot write to its disk; its last state was '$state'"
  fi
  case $state in
    serving*) printf '%s\n' "$state" ;;
    *) not_serving "$state" ;;
  esac
}

# Sets data and id, unless they are set, by the rules of class raftkv.server.ConfigValue.
read_config() {
  [ -r "$1" ] && [ ! -d "$1" ] || die "health: --config $1 cannot be read"
  bom=$(printf '\357\273\277')
  cr=$(printf '\r')
  while IFS= read -r lines || [ -n "$lines" ]; do
    # A carriage return ends a line too.
    lines=$lines$cr
    while [ -n "$lines" ]; do
      line=${lines%%"$cr"*}
      lines=${lines#*"$cr"}
      read_setting "${line#"$bom"}"
    done
  done <"$1"
}

read_setting() {
  trim "${1%%=*}"
  name=$value
  trim "${1#*=}"
  case $name in
    id) unquote; id=${id:-$value} ;;
    data-dir)
      literal=$value
      case $value in \"*\") literal=${value#?}; literal=${literal%?} ;; esac
      if [ -e "$literal" ]; then value=$literal; else unquote; fi
      data=${data:-$value} ;;
  esac
}

# Sets value to the argument without surrounding whitespace.
trim() {
  value=${1#"${1%%[![:space:]]*}"}
  value=${value%"${value##*[![:space:]]}"}
}

# Removes the quotes and the comment from value.
unquote() {
  case $value in
    \"*) value=${value#?}; value=${value%%\"*} ;;
    \'*) value=${value#?}; value=${value%%\'*} ;;
    \#*) value= ;;
    *) trim "${value%%[[:space:]]\#*}" ;;
  esac
}

# Sets boot, seconds and state. The node overwrites the file in place, with the same time before and after the
# state. If the two times differ, the node was writing at that moment, and the file is read again.
read_health() {
  [ ! -d "${1%/*}" ] || [ -x "${1%/*}" ] || not_serving "${1%/*} cannot be read: run this as the node's user"
  [ -e "$1" ] || not_serving "no node has started in ${1%/*} ($1 is missing)"
  [ -r "$1" ] || not_serving "$1 cannot be read: run this as the node's user"
  for _ in 1 2 3; do
    boot='' state='' again=''
    { read -r boot seconds && read -r state && read -r again; } <"$1" || continue
    if [ "$boot $seconds" = "$again" ]; then return; fi
  done
  not_serving "$1 is incomplete: the node could not write it"
}

# Sets age, in seconds. Uses the time since the machine was started, because the clock may be changed. If the
# system does not provide that time, uses the clock.
age_of_health() {
  if [ "$boot" = epoch ]; then
    age=$(($(date +%s) - seconds))
    return
  fi
  read -r now_boot </proc/sys/kernel/random/boot_id
  [ "$boot" = "$now_boot" ] || not_serving "the node has not run since this machine booted"
  read -r now _ </proc/uptime
  age=$((${now%.*} - ${seconds%.*}))
}
