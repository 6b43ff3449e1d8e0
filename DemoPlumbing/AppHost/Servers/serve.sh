#!/bin/sh
# Runs one temporary server until its owner process exits. The server listens on loopback only and uses a dedicated
# folder, which is deleted on exit.
#
#   SERVER_PASSWORD=... sh serve.sh redis|postgres|etcd|mariadb|mysql|azurite EXECUTABLE FOLDER PORT OWNER_PID
#
# SERVER_PASSWORD     letters and digits; not an argument, because every user can read a process's arguments
# SERVER_ACCOUNT      the account to run as when started by root (PostgreSQL refuses to run as root)
# SERVER_DATABASE     postgres, mariadb, mysql: a database to create; azurite: the name of the storage account
# SERVER_KEEP=1       the data survives a kill and the folder is kept on exit, for tests that restart the server
# SERVER_CONNECTIONS  postgres: the maximum number of connections, default 300
# SERVER_CLUSTER      etcd: the peer ports of all cluster members, starting with this one; default: a single member
# SERVER_TIMEOUT      etcd: the election timeout in ms, default 1000; the minimum lease duration is 1.5 times this
#                     value, in whole seconds
# SERVER_FLAGS        redis, postgres, etcd, mariadb, mysql: additional flags
# SERVER_GRACE        seconds that a stop waits for clients to disconnect, so that a leader can resign; default 2
set -eu
umask 077

kind=$1 executable=$2 folder=$3 port=$4 owner=$5
password=$SERVER_PASSWORD
account=${SERVER_ACCOUNT:-} database=${SERVER_DATABASE:-} keep=${SERVER_KEEP:-} grace=${SERVER_GRACE:-2}
connections=${SERVER_CONNECTIONS:-300}
members=${SERVER_CLUSTER:-} timeout=${SERVER_TIMEOUT:-1000} flags=${SERVER_FLAGS:-}
unset SERVER_PASSWORD
stopping='' server=''

fail() {
    printf '%s: %s\n' "$kind" "$*" >&2
    exit 1
}

# Reads the process state from /proc, because `kill -0` also succeeds for a zombie that its parent has not reaped.
is_running() {
    while read -r key value _; do
        if [ "$key" = State: ]; then
            [ "$value" != Z ] && [ "$value" != X ]
            return
        fi
    done 2>/dev/null < "/proc/$1/status"
    return 1
}

# Replaces the calling shell, so that `exec_as_account ... &` leaves the server's process ID in $!. The parent-death
# signal stops the server if this script is killed.
exec_as_account() {
    if [ -n "$account" ]; then
        exec setpriv --reuid "$account" --regid "$(id -g "$account")" --clear-groups --pdeathsig "$stop_signal" "$@"
    else
        exec setpriv --pdeathsig "$stop_signal" "$@"
    fi
}

chown_to_account() {
    [ -z "$account" ] || chown "$account" "$@"
}

# Deletes the folders of servers that were killed together with this script. A running server holds a lock on its
# `in-use` file; one whose folder is less than a minute old may not have acquired the lock yet.
delete_stale_folders() {
    find "$(dirname "$folder")" -maxdepth 1 -type d -user "$(id -u)" -name "aspire-election-$kind-*" \
        -mmin +1 2>/dev/null |
        while IFS= read -r left; do
            if [ -e "$left/in-use" ] && flock --nonblock "$left/in-use" true; then
                release_segment "$left"
                rm -rf -- "$left"
            fi
        done
}

# PostgreSQL's small System V shared memory segment survives a kill, and the kernel limits the number of segments.
release_segment() {
    if [ -f "$1/data/postmaster.pid" ]; then
        segment=$(sed -n '7s/^ *[0-9][0-9]* *//p' "$1/data/postmaster.pid")
        [ -z "$segment" ] || ipcrm --shmem-id "$segment" 2>/dev/null || :
    fi
}

finish() {
    release_segment "$folder"
    [ -n "$keep" ] || rm -rf -- "$folder"
}

# The server's account cannot read root's home folder, which holds the unpacked servers, so the server is copied to its
# own folder and runs from there.
make_reachable() {
    if [ -z "$account" ] || (exec_as_account test -x "$executable"); then return; fi
    tree=$(dirname "$(dirname "$executable")")
    [ -f "$tree/unpacked" ] ||
        fail "the account $account cannot run $executable; grant it access to that folder, or start as a non-root user"
    if [ ! -d "$folder/server" ]; then
        cp -R "$tree" "$folder/server.new"
        chmod -R go+rX "$folder/server.new"
        mv "$folder/server.new" "$folder/server"
    fi
    executable=$folder/server/bin/$(basename "$executable")
}

start_redis() {
    mkdir -p data
    {
        printf 'bind 127.0.0.1\nport %s\nrequirepass %s\n' "$port" "$password"
        printf 'daemonize no\ndir "%s/data"\nsave ""\n' "$folder"
        if [ -n "$keep" ]; then printf 'appendonly yes\n'; fi
    } > redis.conf
    chown_to_account data redis.conf
    # shellcheck disable=SC2086 # $flags must be split into words
    exec_as_account "$executable" "$folder/redis.conf" $flags &
    server=$!
}

start_postgres() {
    if [ ! -d data ]; then
        rm -rf data.new
        mkdir data.new
        printf '%s\n' "$password" > password
        chown_to_account data.new password
        (exec_as_account "$(dirname "$executable")/initdb" -D "$folder/data.new" --username postgres \
            --auth scram-sha-256 --pwfile "$folder/password" --encoding UTF8 --locale C.UTF-8 \
            --no-sync) > initdb.log 2>&1 ||
            fail "initdb failed: $(tail -n 3 initdb.log | tr '\n' ' ')"
        if [ -n "$database" ]; then
            printf 'CREATE DATABASE "%s"\n' "$database" |
                (exec_as_account "$executable" --single -D "$folder/data.new" postgres) > initdb.log 2>&1 ||
                fail "could not create the database $database: $(tail -n 3 initdb.log | tr '\n' ' ')"
        fi
        rm -f password initdb.log
        mv data.new data
    fi
    # log_min_messages: a follower's wait for the lock times out once per lease duration, and the server logs that as an
    # ERROR, so a healthy election would fill the log.
    # No Unix socket: its path is limited to 107 bytes, and all clients use TCP.
    # No /dev/shm: it is very small in containers.
    # shellcheck disable=SC2086 # $flags must be split into words
    exec_as_account "$executable" -D "$folder/data" -p "$port" -c listen_addresses=127.0.0.1 \
        -c unix_socket_directories= -c "max_connections=$connections" \
        -c dynamic_shared_memory_type=mmap -c jit=off -c log_min_messages=log $flags &
    server=$!
}

# etcd listens on loopback only and has no authentication: a password can be set only through its client, after startup.
start_etcd() {
    # A single-member etcd cluster never contacts a peer, so its peer port can be 0 (any free port).
    own=${members%%,*} cluster='' scheme=http
    for peer in $(printf '%s' "${members:-0}" | tr ',' ' '); do
        cluster=$cluster${cluster:+,}m$peer=http://127.0.0.1:$peer
    done
    case $flags in *--cert-file*) scheme=https ;; esac
    case $(uname -m) in aarch64) export ETCD_UNSUPPORTED_ARCH=arm64 ;; esac
    if [ -n "$account" ]; then mkdir -p data && chmod 700 data && chown_to_account data; fi
    # shellcheck disable=SC2086 # $flags must be split into words
    exec_as_account "$executable" --name "m${own:-0}" --data-dir "$folder/data" --logger zap --log-level warn \
        --auto-compaction-mode periodic --auto-compaction-retention 1h \
        --listen-client-urls "$scheme://127.0.0.1:$port" --advertise-client-urls "$scheme://127.0.0.1:$port" \
        --listen-peer-urls "http://127.0.0.1:${own:-0}" --initial-advertise-peer-urls "http://127.0.0.1:${own:-0}" \
        --initial-cluster "$cluster" --heartbeat-interval "$((timeout / 10))" --election-timeout "$timeout" $flags &
    server=$!
}

# mariadb-install-db is not used, because it also loads the help tables and the sys schema, which take most of its time.
start_mariadb() {
    base=$(dirname "$(dirname "$executable")")
    if [ -f "$base/unpacked" ]; then base=$base/usr; fi
    set -- --no-defaults --user="$(id -un)" --basedir="$base" --tmpdir="$folder" --innodb-log-file-size=8M \
        --innodb-buffer-pool-size=32M --innodb-use-native-aio=0 --character-set-server=utf8mb4
    if [ ! -d data ]; then
        rm -rf data.new
        mkdir data.new
        # The script's folder and name depend on the version.
        for tables in "$base"/share/m*/m*_system_tables.sql; do break; done
        { printf 'CREATE DATABASE mysql;\nUSE mysql;\n' && cat "$tables"; } |
            "$executable" "$@" --datadir="$folder/data.new" --bootstrap > bootstrap.log 2>&1 ||
            fail "could not create the system tables: $(tail -n 3 bootstrap.log | tr '\n' ' ')"
        mv data.new data
    fi
    serve_mysql_protocol "$@"
}

start_mysql() {
    set -- --no-defaults --user="$(id -un)" --tmpdir="$folder" --innodb-redo-log-capacity=8M --innodb-use-native-aio=0
    if [ ! -d data ]; then
        rm -rf data.new
        empty=$(dirname "$(dirname "$executable")")/empty-data
        if [ -d "$empty" ]; then
            cp -R "$empty" data.new
        else
            "$executable" "$@" --datadir="$folder/data.new" --initialize-insecure > bootstrap.log 2>&1 ||
                fail "could not initialize the data folder: $(tail -n 3 bootstrap.log | tr '\n' ' ')"
        fi
        mv data.new data
    fi
    serve_mysql_protocol "$@" --mysqlx=OFF --performance-schema=OFF --skip-log-bin
}

# The server runs the statements before it accepts connections, so no account is ever reachable without a password.
# The socket's path is relative to the data folder, because it is limited to 107 bytes.
serve_mysql_protocol() {
    cat > init.sql << SQL
DROP USER IF EXISTS 'root'@'localhost';
CREATE USER IF NOT EXISTS 'root'@'127.0.0.1' IDENTIFIED BY '$password';
GRANT ALL ON *.* TO 'root'@'127.0.0.1' WITH GRANT OPTION;
CREATE DATABASE IF NOT EXISTS \`$database\`;
SQL
    # shellcheck disable=SC2086 # The flags are separate words.
    exec_as_account "$executable" "$@" $flags --datadir="$folder/data" --init-file="$folder/init.sql" --socket=socket \
        --bind-address=127.0.0.1 --port="$port" --skip-name-resolve --max-connections="$connections" &
    server=$!
}

# The password is the account key. Azurite saves its data every few seconds and on SIGTERM, so a kill loses writes.
start_azurite() {
    mkdir -p data
    export AZURITE_ACCOUNTS="$database:$password"
    exec_as_account "$executable" --blobHost 127.0.0.1 --blobPort "$port" --location "$folder/data" --silent \
        --disableTelemetry --skipApiVersionCheck &
    server=$!
}

has_clients() {
    grep -q " 0100007F:$(printf %04X "$port") [0-9A-F]*:[0-9A-F]* 01 " /proc/net/tcp
}

# Waits up to $1 tenths of a second while the command in the remaining arguments succeeds.
wait_while() {
    tenths=$1
    shift
    while [ "$tenths" -gt 0 ] && "$@"; do
        sleep 0.1
        tenths=$((tenths - 1))
    done
}

stop_server() {
    wait_while $((grace * 10)) has_clients
    kill -s "$stop_signal" "$server" 2>/dev/null || :
    # Azurite has no write-ahead log, so interrupting its final save would lose data.
    if [ "$kind" = azurite ] && [ -n "$keep" ]; then wait_while 170 is_running "$server"; fi
    wait_while 30 is_running "$server"
    if is_running "$server"; then kill -s QUIT "$server" 2>/dev/null || :; fi
    wait_while 5 is_running "$server"
    if is_running "$server"; then kill -s KILL "$server" 2>/dev/null || :; fi
}

case $kind in
    redis | etcd) stop_signal=TERM ;;
    postgres) stop_signal=INT ;; # On SIGTERM, PostgreSQL waits for every client to disconnect.
    # These also run as root, which saves copying up to 200 MB to a folder that another account can read.
    mariadb | mysql | azurite) stop_signal=TERM account='' ;;
    *) fail "unknown server; allowed: redis, postgres, etcd, mariadb, mysql or azurite" ;;
esac

trap 'stopping=yes' TERM INT HUP
trap finish EXIT
mkdir -p "$folder"
exec 9> "$folder/in-use" # The server inherits the descriptor: the folder is locked while it or this script runs.
flock --shared 9
if [ -n "$account" ]; then chmod 711 "$folder"; fi
cd "$folder"
delete_stale_folders
make_reachable
[ -n "$stopping" ] || "start_$kind"
if [ -n "$server" ]; then
    printf '%s\n' "$server" > server.pid
    while [ -z "$stopping" ] && is_running "$server" && is_running "$owner"; do
        sleep 1 9>&- &
        wait $! || :
    done
    kill $! 2>/dev/null || :
    if is_running "$server"; then
        stop_server
        stopping=yes
    fi
    code=0
    wait "$server" || code=$?
    [ -n "$stopping" ] || fail "the server exited unexpectedly with code $code"
fi
