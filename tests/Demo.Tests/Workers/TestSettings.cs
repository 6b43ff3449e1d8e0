using AspireElection.Workers.Settings;

namespace AspireElection.Tests.Workers;

/// <summary>Reads the worker's settings without the environment of the test process.</summary>
internal static class TestSettings
{
    public static (WorkerSettings? Settings, IReadOnlyList<string> Problems, bool Help) Read(
        string flags, params (string Name, string Value)[] environment) => SettingsReader.Read(
        flags.Split(' ', StringSplitOptions.RemoveEmptyEntries),
        name => environment.FirstOrDefault(e => e.Name == name).Value,
        _ => null);
}
