using System.Globalization;
using System.Text;

namespace AspireElection.Dashboard.Partitioning;

/// <summary>
/// Lays out partitions as a grid of unit cells, row by row. A set of cells is drawn as one SVG path, so the number of
/// elements does not depend on the number of partitions.
/// </summary>
internal sealed class CellGrid(int count)
{
    public int Columns { get; } = count switch
    {
        <= 512 => 32,
        <= 2048 => 64,
        _ => 128,
    };

    public int Rows => (count + Columns - 1) / Columns;

    /// <summary>Returns path data whose stroke of width 1 covers the cells.</summary>
    /// <param name="indices">The cells, in ascending order.</param>
    public string PathOf(IEnumerable<int> indices)
    {
        var path = new StringBuilder();
        var (start, end) = (-1, -1);
        foreach (var index in indices)
        {
            var isSameRow = start >= 0 && index / Columns == start / Columns;
            if (isSameRow && index == end)
            {
                end++;
                continue;
            }

            EndRun();
            // Relative moves are shorter. Each row starts with an absolute one, so a change affects only its row.
            if (isSameRow)
                path.Append(CultureInfo.InvariantCulture, $"m{index - end} 0");
            else
                path.Append(CultureInfo.InvariantCulture, $"M{index % Columns} {index / Columns}.5");
            (start, end) = (index, index + 1);
        }

        EndRun();
        return path.ToString();

        void EndRun()
        {
            if (start >= 0)
                path.Append(CultureInfo.InvariantCulture, $"h{end - start}");
        }
    }
}
