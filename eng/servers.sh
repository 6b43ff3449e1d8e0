#!/usr/bin/env bash
# Finds the named tools (Redis and PostgreSQL by default), or unpacks their packages into the per-user cache. It starts
# nothing, and except for Wine it installs nothing and needs no root. ./run, ./test and tests that miss a tool call it.
# DemoPlumbing/AppHost/Servers/ServerExecutable.cs and tests/Browser.Tests/Browsing/Chromium.cs search
# the same locations.
#   eng/servers.sh [redis] [postgres] [etcd] [pgbouncer] [chromium] [kube-apiserver] [kubectl] [docker-compose] [wine]
#                  [valkey-server] [garnet-server] [mariadbd] [mysqld] [azurite-blob] [prometheus] [ip] [nft]
# shellcheck source-path=SCRIPTDIR
source "$(dirname "${BASH_SOURCE[0]}")/common.sh"

apt=(-o APT::Sandbox::User=root -o Acquire::Languages=none -o Acquire::Retries=2)
lists=system

installed_postgres() {
    local found
    for found in "$(command -v postgres)" /usr/lib/postgresql/*/bin/postgres; do
        if [ -n "$found" ] && [ -x "$(dirname "$(readlink -f "$found")")/initdb" ]; then return; fi
    done
    return 1
}

is_available() {
    [ -e "$cache/servers/$1/unpacked" ] && return
    case $1 in
        redis) command -v redis-server > /dev/null ;;
        postgres) installed_postgres ;;
        etcd) command -v etcd > /dev/null && command -v etcdctl > /dev/null ;;
        pgbouncer | kube-apiserver | kubectl | docker-compose | ip | nft) command -v "$1" > /dev/null ;;
        valkey-server | garnet-server | mariadbd | mysqld | azurite-blob) command -v "$1" > /dev/null ;;
        prometheus) command -v prometheus > /dev/null && command -v promtool > /dev/null ;;
        wine) command -v wine > /dev/null && command -v wineserver > /dev/null ;;
        chromium) { command -v chromium || command -v chromium-browser || command -v google-chrome; } > /dev/null ;;
    esac
}

# A new machine has no package lists, and only root can update the system's lists, so use private ones.
use_own_lists() {
    [ "$lists" = system ] || return 1
    lists=own
    mkdir -p "$cache/apt/state/lists/partial" "$cache/apt/cache/archives/partial"
    apt+=(-o "Dir::State=$cache/apt/state" -o Dir::State::status=/var/lib/dpkg/status -o "Dir::Cache=$cache/apt/cache")
    step "Fetching the package lists into $cache/apt (apt-get update; 10 to 60 s)"
    # An unrelated source may be unreachable. Ignore errors here; the download fails later if the package is missing.
    apt-get "${apt[@]}" -o Acquire::IndexTargets::deb::DEP-11::DefaultEnabled=false update 2>&1 | indent || :
}

try_download() {
    (cd "$work" && apt-get "${apt[@]}" download "$@" 2>&1 | indent)
}

# The system's package lists may be missing or out of date.
download() {
    if [ "$lists" = system ] && ! apt-cache show "$@" > /dev/null 2>&1; then use_own_lists; fi
    try_download "$@" || { use_own_lists && try_download "$@"; }
}

is_installed() {
    [ "$(dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null)" = installed ]
}

unpack_downloads() {
    local package
    for package in "$work"/*.deb; do
        dpkg-deb -x "$package" "$tree"
        dpkg-deb -f "$package" Depends >> "$work/depends"
        dpkg-deb -f "$package" Package >> "$work/have"
        dpkg-deb -f "$package" Package Version | paste -sd' ' >> "$tree/unpacked"
        rm "$package"
    done
    # Some packages still use /lib, which is /usr/lib on an installed system.
    if [ -d "$tree/lib" ]; then
        mkdir -p "$tree/usr/lib"
        cp -R "$tree/lib/." "$tree/usr/lib/"
        rm -rf "${tree:?}/lib"
    fi
}

missing_libraries() {
    local folders
    # Some packages load private libraries from subfolders by absolute paths, which do not exist in an unpacked tree.
    folders=$(printf '%s:' "$tree"/usr/lib/*-linux-gnu "$tree"/usr/lib/*-linux-gnu/*/)
    LD_LIBRARY_PATH=$folders ldd "$@" 2> /dev/null | awk '/not found/ { print $1 }' | sort -u
}

# Lists the libraries that the unpacked packages depend on and that are neither installed nor unpacked. LLVM (100 MB) is
# skipped, because only PostgreSQL's JIT compiler needs it, and that is disabled here.
library_packages() {
    tr ',' '\n' < "$work/depends" | sed 's/|.*//; s/(.*//; s/:any//; s/ //g' | grep '^lib' |
        grep -v '^libllvm' | sort -u |
        while read -r package; do
            if ! is_installed "$package" && ! grep -qx -- "$package" "$work/have"; then printf '%s\n' "$package"; fi
        done
}

# add_libraries FILE...: downloads libraries until the loader can resolve all dependencies of the files.
add_libraries() {
    local round packages
    for round in 1 2 3 4 5 6; do
        [ -n "$(missing_libraries "$@")" ] || return 0
        mapfile -t packages < <(library_packages)
        [ "${#packages[@]}" -gt 0 ] || break
        step "Fetching its libraries (level $round): ${packages[*]}"
        download "${packages[@]}" || return 1
        unpack_downloads
    done
    fail "The unpacked ${tree##*/} still lacks these libraries: $(missing_libraries "$@" | paste -sd' ')"
}

# write_launcher PROGRAM TARGET [LINE]: writes a script that adds the unpacked libraries to the loader's path. The
# script uses relative paths, because the tree may be copied.
write_launcher() {
    local program=$1 target=$2 line=${3:-}
    mkdir -p "$tree/bin"
    cat > "$tree/bin/$program" <<LAUNCHER
#!/bin/sh
tree=\$(dirname "\$(dirname "\$(readlink -f "\$0")")")
for folder in "\$tree"/usr/lib/*-linux-gnu "\$tree"/usr/lib/*-linux-gnu/*/; do
    if [ -d "\$folder" ]; then LD_LIBRARY_PATH=\$folder\${LD_LIBRARY_PATH:+:\$LD_LIBRARY_PATH}; fi
done
export LD_LIBRARY_PATH
$line
exec "\$tree/$target" "\$@"
LAUNCHER
    chmod +x "$tree/bin/$program"
}

unpack_redis() {
    step 'Redis is not installed: unpacking redis-server into the cache (about 2 MB)'
    download redis-server redis-tools || return 1
    unpack_downloads
    add_libraries "$tree/usr/bin/redis-server" || return 1
    write_launcher redis-server usr/bin/redis-server
    "$tree/bin/redis-server" --version | indent
}

newest_postgres() {
    apt-cache "${apt[@]}" pkgnames postgresql- 2> /dev/null | grep -E '^postgresql-[0-9]+$' |
        sort -t- -k2 -n | tail -n 1
}

unpack_postgres() {
    local package version bin
    package=$(newest_postgres) || { use_own_lists && package=$(newest_postgres); } || return 1
    version=${package#postgresql-}
    step "PostgreSQL is not installed: unpacking $package into the cache (20 to 40 MB)"
    download "$package" || return 1
    unpack_downloads
    bin=$tree/usr/lib/postgresql/$version/bin
    # initdb loads the two libraries.
    add_libraries "$bin/postgres" "$bin/initdb" "$bin/../lib/plpgsql.so" "$bin/../lib/dict_snowball.so" || return 1
    rm -rf "$bin/../lib/bitcode" "$bin"/../lib/llvmjit*
    write_launcher postgres "usr/lib/postgresql/$version/bin/postgres"
    write_launcher initdb "usr/lib/postgresql/$version/bin/initdb"
    "$tree/bin/postgres" --version | indent
}

unpack_pgbouncer() {
    step 'PgBouncer is not installed: unpacking pgbouncer into the cache (about 1 MB)'
    download pgbouncer || return 1
    unpack_downloads
    add_libraries "$tree/usr/sbin/pgbouncer" || return 1
    write_launcher pgbouncer usr/sbin/pgbouncer
    "$tree/bin/pgbouncer" --version | indent
}

unpack_ip() {
    step 'ip is not installed: unpacking iproute2 into the cache (about 1 MB)'
    download iproute2 || return 1
    unpack_downloads
    # Debian 12 has it outside /usr.
    if [ -f "$tree/bin/ip" ]; then mv "$tree/bin/ip" "$tree/usr/bin/ip"; fi
    add_libraries "$tree/usr/bin/ip" || return 1
    write_launcher ip usr/bin/ip
    "$tree/bin/ip" -V | indent
}

unpack_nft() {
    step 'nft is not installed: unpacking nftables into the cache (about 1 MB)'
    download nftables || return 1
    unpack_downloads
    add_libraries "$tree/usr/sbin/nft" || return 1
    write_launcher nft usr/sbin/nft
    "$tree/bin/nft" --version | indent
}

unpack_prometheus() {
    step 'Prometheus is not installed: unpacking prometheus and promtool into the cache (about 20 MB)'
    download prometheus || return 1
    unpack_downloads
    # Debian 13 has a separate package.
    [ -x "$tree/usr/bin/promtool" ] || { download promtool && unpack_downloads; } || return 1
    write_launcher prometheus usr/bin/prometheus
    write_launcher promtool usr/bin/promtool
    "$tree/bin/promtool" --version 2>&1 | sed -n 1p | indent
}

unpack_mariadbd() {
    step 'MariaDB is not installed: unpacking mariadb-server-core into the cache (about 8 MB)'
    download mariadb-server-core || return 1
    unpack_downloads
    add_libraries "$tree/usr/sbin/mariadbd" || return 1
    write_launcher mariadbd usr/sbin/mariadbd
    "$tree/bin/mariadbd" --no-defaults --version | indent
}

# The tests also need etcdctl, which they run as a candidate.
unpack_etcd() {
    step 'etcd is not installed: unpacking etcd-server and etcd-client into the cache (about 13 MB)'
    download etcd-server etcd-client || return 1
    unpack_downloads
    add_libraries "$tree/usr/bin/etcd" "$tree/usr/bin/etcdctl" || return 1
    write_launcher etcd usr/bin/etcd
    write_launcher etcdctl usr/bin/etcdctl
    "$tree/bin/etcd" --version | sed -n 1p | indent
}

# The headless shell needs the fewest libraries, but some distributions have only the full browser. Without a font, all
# text has zero width.
unpack_chromium() {
    local program=chromium-headless-shell
    step 'Chromium is not installed: unpacking its package into the cache (about 110 MB, once)'
    if ! download "$program" chromium-common fonts-dejavu-core; then
        program=chromium
        download "$program" chromium-common fonts-dejavu-core || return 1
    fi
    unpack_downloads
    add_libraries "$tree/usr/lib/chromium/$program" || return 1
    cat > "$tree/usr/share/fonts/fonts.conf" << 'FONTS'
<?xml version="1.0"?>
<!DOCTYPE fontconfig SYSTEM "fonts.dtd">
<fontconfig><dir prefix="relative">.</dir><cachedir prefix="xdg">fontconfig</cachedir></fontconfig>
FONTS
    # shellcheck disable=SC2016 # the launcher expands this variable
    write_launcher chromium "usr/lib/chromium/$program" \
        'if [ ! -e /etc/fonts/fonts.conf ]; then export FONTCONFIG_FILE="$tree/usr/share/fonts/fonts.conf"; fi'
    "$tree/bin/chromium" --no-sandbox --version | indent
}

# from_conda_forge PROGRAM PACKAGE [LIBRARY...]: for programs that Debian lacks or ships in an old version.
# Each is a single executable, which finds the named libraries of its dependencies in ../lib.
from_conda_forge() {
    local program=$1 package=$2 conda work library
    local options=(--yes --quiet --override-channels --channel conda-forge)
    shift 2
    [ $# -gt 0 ] || options+=(--no-deps)
    if ! conda=$(command -v micromamba || command -v mamba || command -v conda); then
        warn "put $program on PATH, or install micromamba so that it can be fetched from conda-forge"
        return 1
    fi
    step "$program is not installed: fetching $package from conda-forge into the cache"
    work=$(mktemp -d "$cache/unpack.XXXXXX") || return 1
    if ! "$conda" create "${options[@]}" --prefix "$work/environment" "$package" < /dev/null; then
        rm -rf "$work"
        warn "$package could not be fetched from conda-forge: check the network, or put $program on PATH"
        return 1
    fi
    install -D "$work/environment/bin/$program" "$cache/servers/$program/bin/$program" || return 1
    for library in "$@"; do
        install -D -t "$cache/servers/$program/lib" "$work/environment/lib/$library".so.* || return 1
    done
    echo "$package" > "$cache/servers/$program/unpacked"
    rm -rf "$work"
}

# create_environment PROGRAM PACKAGE: for programs that need their whole conda environment, which cannot be moved.
create_environment() {
    local tree=$cache/servers/$1 package=$2 conda
    if ! conda=$(command -v micromamba || command -v mamba || command -v conda); then
        warn "put $1 on PATH, or install micromamba so that $package can be fetched from conda-forge"
        return 1
    fi
    step "Fetching $package from conda-forge into the cache"
    rm -rf "$tree"
    if ! "$conda" create --yes --quiet --override-channels --channel conda-forge --prefix "$tree" "$package" < /dev/null
    then
        warn "$package could not be fetched from conda-forge: check the network, or put $1 on PATH"
        return 1
    fi
}

# Initializing a data folder takes several seconds, so serve.sh copies the one that is created here.
install_mysql() {
    local tree=$cache/servers/mysqld
    create_environment mysqld mysql-server || return 1
    if ! "$tree/bin/mysqld" --no-defaults --initialize-insecure --user="$(id -un)" --datadir="$tree/empty-data" \
        --innodb-redo-log-capacity=8M 2>&1 | indent; then
        warn 'mysqld could not initialize a data folder'
        return 1
    fi
    echo mysql-server > "$tree/unpacked"
}

has_recent_node() {
    command -v npm > /dev/null && node -e 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)' 2> /dev/null
}

install_azurite() {
    local tree=$cache/servers/azurite-blob package=azurite@3.38.0
    rm -rf "$tree"
    has_recent_node || create_environment azurite-blob 'nodejs=26' || return 1
    step "Azurite is not installed: fetching $package with npm into the cache"
    mkdir -p "$tree/bin" "$tree/azurite"
    if ! PATH=$tree/bin:$PATH npm install --prefix "$tree/azurite" --ignore-scripts --no-audit --no-fund \
        --loglevel error "$package" < /dev/null 2>&1 | indent; then
        warn "$package could not be installed with npm: check the network, or put azurite-blob on PATH"
        return 1
    fi
    cat > "$tree/bin/azurite-blob" << 'LAUNCHER'
#!/bin/sh
tree=$(dirname "$(dirname "$(readlink -f "$0")")")
PATH=$tree/bin:$PATH
exec node "$tree/azurite/node_modules/azurite/dist/src/blob/main.js" "$@"
LAUNCHER
    chmod +x "$tree/bin/azurite-blob"
    echo "$package" > "$tree/unpacked"
}

install_garnet() {
    local tree=$cache/servers/garnet-server
    step 'garnet-server is not installed: fetching the .NET tool into the cache'
    rm -rf "$tree"
    if ! dotnet tool install garnet-server --version 2.2.16 --tool-path "$tree/bin" < /dev/null | indent; then
        warn 'the .NET tool garnet-server could not be installed: check the network, or put it on PATH'
        return 1
    fi
    echo garnet-server > "$tree/unpacked"
}

# Wine finds its loader, server and data by absolute paths and has about a hundred dependencies, so it is installed
# instead of unpacked.
install_wine() {
    [ "$(uname -m)" = x86_64 ] || fail 'the Windows tests run x64 programs, which needs an x86-64 machine'
    [ "$(id -u)" = 0 ] || fail 'installing it needs root: sudo apt-get install --no-install-recommends wine wine64'
    step 'Wine is not installed: installing wine and wine64 (about 200 MB, once)'
    apt-get -o Acquire::Retries=2 update 2>&1 | indent || :
    DEBIAN_FRONTEND=noninteractive apt-get -o Acquire::Retries=2 -o DPkg::Lock::Timeout=120 \
        install -y --no-install-recommends wine wine64 2>&1 | indent ||
        fail 'apt-get could not install it: sudo apt-get install --no-install-recommends wine wine64'
}

set_up() {
    local server=$1
    is_available "$server" && return
    local get=$server
    case $server in
        kube-apiserver) from_conda_forge "$server" kubernetes-server; return ;;
        kubectl) from_conda_forge "$server" kubernetes-client; return ;;
        docker-compose) from_conda_forge "$server" docker-compose; return ;;
        valkey-server) from_conda_forge "$server" valkey-server libssl libcrypto; return ;;
        garnet-server) install_garnet; return ;;
        mysqld) install_mysql; return ;;
        azurite-blob) install_azurite; return ;;
        mariadbd) get=mariadb-server-core ;;
        ip) get=iproute2 ;;
        nft) get=nftables ;;
        redis) get=redis-server ;;
        etcd) get='etcd-server etcd-client' ;;
        postgres) get=postgresql ;;
    esac
    if ! command -v apt-get > /dev/null || ! command -v dpkg-deb > /dev/null; then
        fail "apt-get is not available; install $get with this system's package manager"
    fi
    if [ "$server" = wine ]; then
        install_wine
        return
    fi
    work=$(mktemp -d "$cache/unpack.XXXXXX") || return 1
    tree=$work/$server
    mkdir "$tree"
    if ! "unpack_$server"; then
        rm -rf "$work"
        warn "$server could not be fetched: is the package registry reachable? Or install it: sudo apt-get install $get"
        return 1
    fi
    rm -rf "$tree"/usr/share/{doc,man,locale,lintian} "$tree/usr/lib/systemd"
    find "$tree" -mindepth 1 -maxdepth 1 ! -name usr ! -name bin ! -name unpacked -exec rm -rf {} +
    mkdir -p "$cache/servers"
    rm -rf "$cache/servers/$server"
    mv "$tree" "$cache/servers/$server"
    rm -rf "$work"
}

set_up_all() {
    rm -rf "$cache"/unpack.* # Left by a killed run. The lock guarantees that no other run is using them.
    local server failed=0
    for server in "$@"; do set_up "$server" || failed=1; done
    rm -rf "$cache/apt" # The private package lists take 100 MB and are no longer needed.
    return "$failed"
}

[ $# -gt 0 ] || set -- redis postgres
for server in "$@"; do
    is_available "$server" && continue
    locked "$cache/setup.lock" set_up_all "$@"
    break
done
