using System.Reflection;

namespace AspireElection.Jobs;

/// <summary>
/// Detects tools that run an application's <c>Program.cs</c> to inspect it. They must neither join an election nor wait
/// for a job.
/// </summary>
internal static class BuildTool
{
    public static bool IsRunning { get; } = Is(Assembly.GetEntryAssembly()?.GetName().Name);

    /// <summary>
    /// The entry assemblies of <c>dotnet ef</c> and of the OpenAPI generators of ASP.NET Core, Swashbuckle and NSwag.
    /// </summary>
    public static bool Is(string? entryAssembly) =>
        entryAssembly is "ef" or "GetDocument.Insider" or "dotnet-swagger" or "NSwag.AspNetCore.Launcher";
}
