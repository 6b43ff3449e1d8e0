namespace AspireElection.Migrations;

/// <summary>Lets a starting host log in to the database of a migration step while it creates its elections.</summary>
/// <param name="Prepare">
/// Resolves the application's services, which need not be thread-safe, on the thread that starts the host. Returns the
/// function that opens and closes a connection, or null if there is no server or no separate connection.
/// </param>
internal sealed record DatabaseLogin(Func<IServiceProvider, Func<CancellationToken, Task>?> Prepare);
