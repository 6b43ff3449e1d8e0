namespace AspireElection.Tests.Hosting.Histories;

/// <summary>The names under which a history of hosts reports a violation.</summary>
internal static class HostPromises
{
    public const string WorkDoesNotOverlap = nameof(WorkDoesNotOverlap);
    public const string SchemaComesFirst = nameof(SchemaComesFirst);
    public const string StopsEndInTime = nameof(StopsEndInTime);
    public const string StoppedServicesEnd = nameof(StoppedServicesEnd);
    public const string ExitsAreOrderly = nameof(ExitsAreOrderly);
    public const string NoExitIsUnasked = nameof(NoExitIsUnasked);
    public const string ExitCodesShowTheCause = nameof(ExitCodesShowTheCause);
    public const string BrokenMigrationsFailTests = nameof(BrokenMigrationsFailTests);
    public const string WorkResumes = nameof(WorkResumes);
    public const string NothingThrows = nameof(NothingThrows);
}
