namespace AspireElection.Jobs;

/// <summary>The options of one call of <c>AddSqlMigrations</c>.</summary>
public sealed class SqlMigrationOptions
{
    /// <summary>
    /// The service key of the <c>NpgsqlDataSource</c> that the files are applied to, or else the name of its connection
    /// string. By default, they go to the host's data source that has no key, or else to the election's database.
    /// </summary>
    public string? Database { get; set; }

    /// <summary>
    /// Whether a pending file is applied although a file with a higher version already was. Default false, because the
    /// database can then differ from a new one, which applies the files in order.
    /// </summary>
    public bool AllowLateFiles { get; set; }

    /// <summary>
    /// The subfolders whose SQL files are not migrations, as paths relative to the migrations folder, such as
    /// <c>archive</c>. Any other SQL file in a subfolder fails the job, unless it was applied or another step has it.
    /// </summary>
    public ICollection<string> IgnoredSubfolders { get; } = [];
}
