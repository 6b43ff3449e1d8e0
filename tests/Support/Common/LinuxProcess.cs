using System.Globalization;

namespace AspireElection.Tests;

/// <summary>Inspects the processes on this machine through /proc.</summary>
internal static class LinuxProcess
{
    /// <summary>
    /// Finds the processes that have the given <c>NAME=value</c> in their environment. Children inherit the variable,
    /// so they are all found.
    /// </summary>
    public static IReadOnlyList<int> FindByVariable(string variable) =>
        [.. All().Where(p => Read(p, "environ").Split('\0').Contains(variable))];

    /// <summary>
    /// Returns the descendants of a process, parents first, so that stopping them in this order leaves no parent
    /// running that could start new children.
    /// </summary>
    public static IReadOnlyList<int> GetDescendants(int process)
    {
        var children = All().ToLookup(ParentOf);
        List<int> tree = [.. children[process]];
        for (var i = 0; i < tree.Count; i++) tree.AddRange(children[tree[i]]);
        return tree;
    }

    /// <summary>Returns the value of an environment variable from the first of the processes that has it.</summary>
    public static string GetVariable(IEnumerable<int> processes, string name) =>
        processes.SelectMany(p => Read(p, "environ").Split('\0'))
            .First(v => v.StartsWith(name + "=", StringComparison.Ordinal))[(name.Length + 1)..];

    public static string Describe(IEnumerable<int> processes) =>
        string.Join("; ", processes.Select(p => $"{p} {Read(p, "cmdline").Replace('\0', ' ')}"));

    /// <summary>Returns whether all threads of the process are stopped. A signal stops them one at a time.</summary>
    public static bool IsStopped(int process) => Directory.EnumerateDirectories($"/proc/{process}/task")
        .All(thread =>
            Read(process, $"task/{Path.GetFileName(thread)}/status").Contains("State:\tT", StringComparison.Ordinal));

    public static void Send(IEnumerable<int> processes, int signal)
    {
        foreach (var process in processes) Signal.Send(process, signal);
    }

    private static IEnumerable<int> All() => Directory.EnumerateDirectories("/proc")
        .Select(folder =>
            int.TryParse(Path.GetFileName(folder), NumberStyles.None, CultureInfo.InvariantCulture, out var id)
                ? id
                : 0)
        .Where(id => id > 0);

    /// <summary>
    /// Parses the parent id from <c>pid (name) state parent …</c>. The name can contain spaces and parentheses.
    /// </summary>
    private static int ParentOf(int process) => Read(process, "stat") is { Length: > 0 } stat
        ? int.Parse(stat[(stat.LastIndexOf(')') + 2)..].Split(' ')[1], CultureInfo.InvariantCulture)
        : 0;

    private static string Read(int process, string file)
    {
        try
        {
            return File.ReadAllText($"/proc/{process}/{file}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return ""; // The process has exited, or it belongs to another user.
        }
    }
}
