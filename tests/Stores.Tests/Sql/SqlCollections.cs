namespace AspireElection.Tests.Sql;

[CollectionDefinition]
public sealed class SqlOnMariaDb : ICollectionFixture<MariaDbDatabase>;

[CollectionDefinition]
public sealed class SqlOnMySql : ICollectionFixture<MySqlDatabase>;

[CollectionDefinition]
public sealed class SqlOnPostgres : ICollectionFixture<PooledPostgresDatabase>;

[CollectionDefinition]
public sealed class SqlOnSqlite : ICollectionFixture<SqliteDatabase>;

[CollectionDefinition]
public sealed class SqlOnSqlServer : ICollectionFixture<SqlServerDatabase>;
