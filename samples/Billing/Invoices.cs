using System.Data.Common;
using AspireElection.Fencing;
using AspireElection.Jobs;

namespace Billing;

/// <summary>Bills a tenant. The table has no unique index, and the code never checks for an earlier invoice.</summary>
internal sealed class Invoices(DbDataSource database, ILogger<Invoices> logger)
{
    public async Task CreateTableAsync(CancellationToken cancellationToken)
    {
        await using var create = database.CreateCommand(
            "CREATE TABLE IF NOT EXISTS invoices (tenant text NOT NULL, night text NOT NULL, amount int NOT NULL)");
        await create.ExecuteNonQueryAsync(cancellationToken);
    }

    public async Task BillAsync(JobContext context, CancellationToken cancellationToken)
    {
        var tenant = context.Partition!.Key;
        // The occurrence has the offset of the tenant's zone, so this text begins with the local date.
        var night = context.Occurrence.ToString("O");
        var hasBilled = await database.CommitOnceAsync(context, async (transaction, token) =>
        {
            await using var insert = transaction.CreateCommand("INSERT INTO invoices VALUES (@tenant, @night, 42)");
            AddParameter(insert, "tenant", tenant);
            AddParameter(insert, "night", night);
            await insert.ExecuteNonQueryAsync(token);
        }, cancellationToken);

        if (hasBilled)
            logger.LogInformation("Billed {Tenant} for {Night}", tenant, night);
        else
            logger.LogInformation("{Tenant} was already billed for {Night}", tenant, night);
    }

    private static void AddParameter(DbCommand command, string name, string value)
    {
        var parameter = command.CreateParameter();
        parameter.ParameterName = name;
        parameter.Value = value;
        command.Parameters.Add(parameter);
    }
}
