# Sourced by make-manual and e2e/packages, not run.
# shellcheck shell=sh

# Prints the local files that a Markdown page links to, one per line, each preceded by the page's directory.
links_of() {
  grep -oE '\]\([^)#: ]+[)#]' "$1" | sed "s|^](|$(dirname "$1")/|; s|.\$||" | sort -u
}
