using AspireElection.DemoPlumbing.Settings;
using AspireElection.Stores.Files;

namespace AspireElection.Workers.Settings;

/// <summary>Loads the settings of this process and writes any errors to standard error.</summary>
internal static class SettingsLoader
{
    private const string File = "appsettings.json";

    /// <summary>Returns the settings, or null if the process must exit with <paramref name="exitCode"/>.</summary>
    public static WorkerSettings? Read(string[] arguments, out int exitCode)
    {
        exitCode = WorkerExit.InvalidSettingsExitCode;
        IConfiguration appSettings;
        try
        {
            appSettings = new ConfigurationBuilder()
                .SetBasePath(AppContext.BaseDirectory)
                .AddJsonFile(File, optional: true)
                .Build();
        }
        catch (InvalidDataException exception)
        {
            Console.Error.WriteLine(
                $"{File}: {exception.GetBaseException().Message.ReplaceLineEndings(" ")}; the file must be valid JSON");
            return null;
        }

        var (settings, readProblems, help) =
            SettingsReader.Read(arguments, Environment.GetEnvironmentVariable, key => appSettings[key]);
        var problems = readProblems.ToList();
        if (settings is { ClaimsPeer: true })
            PeerSlot.Claim(settings, problems);
        else if (settings is { Quorum: not null } && problems.Count == 0)
            PeerSlot.Reserve(settings);
        if (settings is { Store.Kind: "file" } && problems.Count == 0 &&
            FileStore.FindFolderProblem(settings.Store.Folder) is { } folderProblem)
            problems.Add($"{SharedSettings.LockDirectory.Flag} is '{settings.Store.Folder}': {folderProblem}");
        foreach (var problem in problems)
            Console.Error.WriteLine(problem.ReplaceLineEndings(" "));
        if (help)
        {
            Console.Write(SettingsTable.Help());
            exitCode = 0;
        }

        return problems.Count == 0 ? settings : null;
    }
}
