using AspireElection.Timing;

namespace AspireElection.Jobs;

/// <summary>Adapts a function in <see cref="ElectionOptions.WhileLeading"/>.</summary>
internal static class LeaderFunction
{
    /// <param name="function">The application's function.</param>
    /// <param name="hasHost">Whether a host provides the cultures. Otherwise they are those of the caller.</param>
    public static Func<Leadership, Task> Adapt(Func<Leadership, Task> function, bool hasHost)
    {
        if (hasHost)
            return held => NestedTask.AwaitAsync(function(held));

        var cultures = new ApplicationCultures();
        cultures.Capture();
        return held => cultures.ApplyTo(() => NestedTask.AwaitAsync(function(held)))();
    }
}
