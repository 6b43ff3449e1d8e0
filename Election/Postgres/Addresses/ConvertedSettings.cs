using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>The equivalent of a URL or a libpq string.</summary>
/// <param name="Settings">The settings for Npgsql.</param>
/// <param name="RootFile">The file with the only issuers to trust, or null if there is no such restriction.</param>
internal sealed record ConvertedSettings(NpgsqlConnectionStringBuilder Settings, string? RootFile);
