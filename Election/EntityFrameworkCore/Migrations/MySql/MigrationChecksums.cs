using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace AspireElection.Migrations;

/// <summary>
/// Shows whether a build has changed a migration. SQL that contains the time or a random value must not count as
/// changed, so a process keeps its first checksum, and uses that of the assembly if it sees the SQL vary.
/// </summary>
internal sealed class MigrationChecksums
{
    private readonly ConcurrentDictionary<string, string> _checksums = [];

    public string Of(DbContext context, string id) => _checksums.GetOrAdd(id, Compute, context);

    private static string Compute(string id, DbContext context)
    {
        var checksum = Hash(new ContextMigration(context, id));
        return checksum == Hash(new ContextMigration(context, id))
            ? checksum
            : context.GetService<IMigrationsAssembly>().Migrations[id].Module.ModuleVersionId.ToString("n");
    }

    private static string Hash(ContextMigration migration)
    {
        var sql = string.Join('\n', migration.Commands.Select(command => command.CommandText)).ReplaceLineEndings("\n");
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(sql)), 0, 16);
    }
}
