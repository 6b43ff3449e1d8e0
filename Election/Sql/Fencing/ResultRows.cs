using System.Data.Common;

namespace AspireElection.Fencing;

/// <summary>Reads the results of several statements.</summary>
internal static class ResultRows
{
    /// <summary>Returns the rows of all results.</summary>
    public static async Task<List<object[]>> ReadAllResultsAsync(
        this DbDataReader results, CancellationToken cancellationToken)
    {
        List<object[]> rows = [];
        do
        {
            while (await results.ReadAsync(cancellationToken))
                rows.Add([.. Enumerable.Range(0, results.FieldCount).Select(results.GetValue)]);
        }
        while (await results.NextResultAsync(cancellationToken));
        return rows;
    }
}
