using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>Accesses the multiplexing setting by its keyword, because Npgsql 11 does not have the property.</summary>
internal static class Multiplexing
{
    private const string Keyword = "Multiplexing";

    public static bool IsEnabled(NpgsqlConnectionStringBuilder settings) =>
        settings.TryGetValue(Keyword, out var value) && value is true;

    public static void Disable(NpgsqlConnectionStringBuilder settings)
    {
        if (IsEnabled(settings))
            settings[Keyword] = false;
    }
}
