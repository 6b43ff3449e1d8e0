name: ci
on:
  push:
    # A tag runs these jobs through release.yml.
    branches: ["**"]
  pull_request:
  workflow_call:
permissions:
  contents: read
jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, windows-2025, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/set-up-dotnet
      # The filter adds the suite slow, which needs only the SDK too.
      - run: dotnet test --filter "Suite!=topology" --report-xunit-trx --results-directory artifacts/test-results
      - uses: actions/upload-artifact@v7
        if: failure() || cancelled()
        with:
          name: test-results-${{ matrix.os }}
          path: artifacts/test-results
          overwrite: true

  integration:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          # The rolling-update tests build the previous release from the history.
          fetch-depth: 0
      - uses: ./.github/actions/set-up-integration
      - run: .ci/run
      - run: dotnet format AspireElection.sln --verify-no-changes
      - uses: actions/upload-artifact@v7
        if: failure() || cancelled()
        with:
          name: test-results-integration
          path: artifacts/test-results
          overwrite: true

  sql-server:
    strategy:
      fail-fast: false
      matrix:
        # Azure SQL Database has this option on by default, and SQL Server has it off.
        read-committed-snapshot: ["ON", "OFF"]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/set-up-dotnet
      - name: Start SQL Server and create a database
        env:
          SNAPSHOT: ${{ matrix.read-committed-snapshot }}
        run: |
          MSSQL_SA_PASSWORD="Aa1-$(openssl rand -hex 16)"
          export MSSQL_SA_PASSWORD SQLCMDPASSWORD=$MSSQL_SA_PASSWORD
          echo "::add-mask::$MSSQL_SA_PASSWORD"
          docker run --detach --name sql-server --publish 127.0.0.1:1433:1433 --env ACCEPT_EULA=Y \
            --env MSSQL_SA_PASSWORD mcr.microsoft.com/mssql/server:2022-latest
          sql() { docker exec --env SQLCMDPASSWORD sql-server /opt/mssql-tools18/bin/sqlcmd -C -b -U sa -Q "$1"; }
          for _ in $(seq 60); do
            if sql 'CREATE DATABASE election'; then
              sql "ALTER DATABASE election SET READ_COMMITTED_SNAPSHOT $SNAPSHOT"
              login="User ID=sa;Password=$MSSQL_SA_PASSWORD;TrustServerCertificate=True"
              echo "ELECTION_TEST_SQLSERVER=Server=127.0.0.1,1433;Database=election;$login" >> "$GITHUB_ENV"
              exit 0
            fi
            sleep 2
          done
          docker logs sql-server
          exit 1
      - run: ./test sqlserver
      - uses: actions/upload-artifact@v7
        if: failure() || cancelled()
        with:
          name: test-results-sql-server-${{ matrix.read-committed-snapshot }}
          path: artifacts/test-results
          overwrite: true
