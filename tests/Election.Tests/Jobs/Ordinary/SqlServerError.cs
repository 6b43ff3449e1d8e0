using System.Data.Common;
using Microsoft.EntityFrameworkCore;

namespace AspireElection.Tests.Jobs.Ordinary;

/// <summary>
/// Has the data of a <c>SqlException</c>, which only the driver can create. The simulation cannot run the driver, so
/// <see cref="Sql.SqlClientCancellationTests"/> tests the same errors with it in real time.
/// </summary>
internal sealed class SqlServerError : DbException
{
    private SqlServerError(string number, string message, bool isConnected = true)
        : base(message)
    {
        Data["HelpLink.EvtID"] = number;
        if (isConnected)
            Data["HelpLink.ProdVer"] = "16.00.1000";
    }

    /// <summary>Creates the exception that a test case names.</summary>
    public static Exception Create(string kind) => kind switch
    {
        "0" => new SqlServerError("0", "The statement was canceled."),
        "3980" => new SqlServerError("3980", "The batch was aborted."),
        "2627" => new SqlServerError("2627", "The key is a duplicate."),
        "1205" => new SqlServerError("1205", "The transaction was a deadlock victim."),
        "broken connection" => new SqlServerError("0", "The connection is broken.", isConnected: false),
        "wrapped 0" => Wrap(Create("0")),
        "wrapped 3980" => Wrap(Create("3980")),
        "wrapped 2627" => Wrap(Create("2627")),
        "wrapped cancellation" => Wrap(new OperationCanceledException()),
        _ => throw new ArgumentException($"'{kind}' is not a kind of error.", nameof(kind)),
    };

    private static DbUpdateException Wrap(Exception inner) => new("The changes were not saved.", inner);
}
