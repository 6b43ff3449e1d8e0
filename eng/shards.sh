# Selects the tests of the shards in eng/shards.txt. ./test and .ci/run source this file after common.sh.
# shellcheck shell=bash

# The values of the trait Suite, in the order of tests/Support/Common/TestSuite.cs: a later one overrides an earlier one.
suite_traits='smoke slow stores topology conformance faults packaging timing histories mutants sqlserver'

shard_table() { awk 'NF && !/^#/' "$root/eng/shards.txt"; }

# shards_of NAME...: prints the shards of each suite or shard, in the order of the table.
shards_of() {
    shard_table | awk -v names="$*" '
        BEGIN { count = split(names, name, " ") }
        { for (i = 1; i <= count; i++) if ($1 == name[i] || index($1, name[i] "-") == 1) { print $1; next } }'
}

# shard_field SHARD COLUMN
shard_field() { shard_table | awk -v shard="$1" -v column="$2" '$1 == shard { print $column }'; }

# shard_filter SHARD: prints the expression for dotnet test --filter.
shard_filter() {
    shard_table | awk -v shard="$1" -v traits="$suite_traits" '
        function of_trait(trait,    all, count, i, overrides, filter) {
            if (trait == "also-timed") return "AlsoTimed=true&Suite!=timing"
            count = split(traits, all, " ")
            overrides = trait == "logic"
            for (i = 1; i <= count; i++) {
                if (overrides) filter = filter "&Suite!=" all[i]
                if (all[i] == trait) { filter = "&Suite=" trait; overrides = 1 }
            }
            return substr(filter, 2)
        }
        {
            trait = $4; sub(/:.*/, "", trait)
            names = substr($4, length(trait) + 2); gsub(/\+/, " ", names)
            key = $3 " " trait
            if ($1 != shard) {
                if (names != "") { gsub(/,/, "\\&DisplayName!~", names); taken[key] = taken[key] "&DisplayName!~" names }
                next
            }
            if (names != "") { gsub(/,/, "|DisplayName~", names); names = "&(DisplayName~" names ")" }
            print of_trait(trait) names taken[key]
            exit
        }'
}

# tools_of SHARD...: prints the tools in eng/servers.sh that the shards may need.
tools_of() {
    local shard servers='redis postgres etcd pgbouncer kube-apiserver valkey-server garnet-server mariadbd mysqld'
    for shard in "$@"; do
        case $shard:$(shard_field "$shard" 3) in
            *:Election* | *:LongRunning | smoke-* | packaging-layers:*) ;;
            topology-containers:* | packaging-libraries:* | mutants-store-sources:* | sqlserver:*) ;;
            faults-redis:* | faults-postgres:* | topology-migrations:*) echo redis postgres ;;
            faults-network:*) echo postgres ip nft ;;
            packaging-update:*) echo redis ;;
            packaging-upgrades:*) echo redis postgres mariadbd azurite-blob etcd kube-apiserver ;;
            packaging-alerts:*) echo redis prometheus ;;
            packaging-newest:*) echo redis postgres mariadbd etcd kube-apiserver azurite-blob ;;
            packaging-wine:*) echo wine ;;
            packaging-*) echo redis postgres etcd kube-apiserver kubectl docker-compose ;;
            *:Topology | mutants-*) echo redis postgres etcd ;;
            *:MySqlContext) echo mariadbd mysqld ;;
            *:Browser) echo redis postgres chromium ;;
            conformance-variants-*) echo redis valkey-server garnet-server mysqld postgres pgbouncer ;;
            conformance-kubernetes:*) echo etcd kube-apiserver ;;
            conformance-blob:*) echo azurite-blob ;;
            conformance-*) echo redis postgres etcd mariadbd ;;
            *) echo "$servers" azurite-blob kubectl ;;
        esac
    done | tr ' ' '\n' | sort -u
}
