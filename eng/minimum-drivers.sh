# Prepares and checks a run with ELECTION_TEST_DRIVERS=minimum. run-tests.sh sources this file.
# shellcheck shell=bash

outputs=$root/artifacts/bin

uses_minimum_drivers() { [ "${ELECTION_TEST_DRIVERS-}" = minimum ]; }

# validate_drivers SHARD...: rejects a run in which the variable would silently have no effect.
validate_drivers() {
    local shard
    [ -n "${ELECTION_TEST_DRIVERS-}" ] || return 0
    uses_minimum_drivers || usage_error "ELECTION_TEST_DRIVERS is '$ELECTION_TEST_DRIVERS'; unset it, or set it to minimum"
    for shard in "$@"; do
        [ "$(shard_field "$shard" 3)" = Stores ] ||
            usage_error "ELECTION_TEST_DRIVERS applies only to shards of Stores.Tests, not to $shard: see tests/README.md"
    done
}

# Copies the outputs to folders named "minimum", with the drivers that the packages install. The applications with
# EF Core keep their driver, because its provider needs that version.
copy_with_minimum_drivers() {
    local folder
    for folder in "$outputs"/{Stores.Tests,NetworkNode,Outbox,RolloutApp,ShopApp}; do
        rm -rf "$folder/minimum"
        cp --archive --link "$folder/debug" "$folder/minimum"
    done
    for folder in "$outputs"/{Stores.Tests,NetworkNode}/minimum; do
        cp --remove-destination "$outputs"/MinimumDrivers/debug/{Npgsql,StackExchange.Redis,Pipelines.*}.dll "$folder"
    done
    # The demo's worker needs Aspire's Redis integration. Through this link, it starts in the original folder.
    ln --symbolic --force ../debug/Workers.dll "$outputs/Stores.Tests/minimum"
}

# check_loaded_drivers FOLDER: fails unless Stores.Tests has loaded a driver, and it and FaultNode only the minimum
# versions. The startup hook creates the entry "APPLICATION DRIVER VERSION" in the folder for each driver.
check_loaded_drivers() {
    local entry application driver version code=0
    if ! compgen -G "$1/Stores.Tests *" > /dev/null; then
        echo '  Failed because the startup hook has recorded no driver for Stores.Tests.'
        return 1
    fi
    for entry in "$1"/*; do
        read -r application driver version <<< "${entry##*/}"
        [[ $application == Stores.Tests || $application == FaultNode ]] || continue
        if grep -qF "\"$driver\" VersionOverride=\"$version\"" "$root/Election/Package/MinimumVersions.props"; then
            echo "  $application ran on $driver $version."
        else
            echo "  Failed because $application loaded $driver $version, which is not the minimum version."
            code=1
        fi
    done
    return "$code"
}
