using Microsoft.EntityFrameworkCore.Infrastructure;

namespace AspireElection.Stores.EntityFrameworkCore;

/// <summary>Recognizes EF Core providers without referencing them.</summary>
internal static class Providers
{
    public static bool IsInMemory(DatabaseFacade database) =>
        database.ProviderName == "Microsoft.EntityFrameworkCore.InMemory";

    public static bool IsSqlite(DatabaseFacade database) =>
        database.ProviderName == "Microsoft.EntityFrameworkCore.Sqlite";
}
