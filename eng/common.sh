# Helpers that ./run, ./test and the scripts in this folder source. This file is not run directly.
# shellcheck shell=bash
set -euo pipefail

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
# Services and containers may not set HOME. Fall back to the system's user database, as .NET does.
: "${HOME:=$(unset HOME && echo ~)}"
export HOME
# The per-user cache for downloaded tools. DemoPlumbing/AppHost/Servers/ServerCache.cs uses the same path.
# shellcheck disable=SC2034 # used by the scripts that source this one
cache=$HOME/.cache/aspire-election

# Without these, dotnet leaves build processes running and creates a developer certificate in the home folder.
export MSBUILDDISABLENODEREUSE=1 DOTNET_GENERATE_ASPNET_CERTIFICATE=false DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1
export DOTNET_CLI_UI_LANGUAGE=en
# On its first run, dotnet warns about workloads that it cannot verify. This project uses none.
export DOTNET_SKIP_WORKLOAD_INTEGRITY_CHECK=true

step() { printf '==> %s\n' "$*"; }
indent() { sed -u 's/^/    /'; }
warn() { printf '%s\n' "$*" >&2; }
fail() {
    warn "$@"
    exit 1
}

# usage_error MESSAGE: reports invalid arguments and exits with code 2.
usage_error() {
    warn "$@"
    exit 2
}

# need TOOL REASON COMMAND
need() {
    command -v "$1" > /dev/null 2>&1 || fail "$1 is missing: $2. Get it with: $3"
}

need_dotnet() {
    need dotnet 'this project needs the .NET 11 SDK' \
        'sudo apt-get install dotnet-sdk-11.0, or https://dotnet.microsoft.com/download/dotnet/11.0'
}

# locked FILE COMMAND...: runs the command under a file lock, so that concurrent runs are serialized. The command does
# not inherit the lock, because a process that it leaves running would block the next run.
locked() {
    local file=$1 code=0
    shift
    need flock 'it is needed to serialize concurrent runs' 'sudo apt-get install util-linux'
    mkdir -p "$(dirname "$file")"
    exec 9> "$file"
    if ! flock --nonblock 9; then
        step "Another run holds $file: waiting for it"
        flock 9
    fi
    "$@" 9>&- || code=$?
    exec 9>&-
    return "$code"
}
