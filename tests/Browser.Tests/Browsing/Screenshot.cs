using System.Runtime.CompilerServices;

namespace AspireElection.Tests.Browsing;

/// <summary>
/// Takes the screenshots for the docs, only on request: <c>WRITE_SCREENSHOTS=docs/images ./test all --only
/// Browser.Tests</c>. A 64-color palette is enough for each image. For a timeline without the faults of other tests,
/// run only the test that kills the leader.
/// </summary>
internal static class Screenshot
{
    private static string? Folder => Environment.GetEnvironmentVariable("WRITE_SCREENSHOTS");

    public static bool IsRequested => Folder is { Length: > 0 };

    /// <summary>Captures the top left of the page, cropped to its content.</summary>
    public static async Task TakeAsync(IPage page, string name, int height, int? width = null)
    {
        if (Folder is not { Length: > 0 } folder) return;
        var end = await page.EvaluateAsync<int>("Math.ceil(document.body.getBoundingClientRect().bottom)");
        var file = Path.Combine(Root(), folder, name + ".png");
        await page.ScreenshotAsync(new PageScreenshotOptions
        {
            Path = file,
            Clip = new Clip { X = 0, Y = 0, Width = width ?? page.ViewportSize!.Width, Height = Math.Min(height, end) },
        });
    }

    /// <summary>
    /// The repository root, derived from this file's path because the tests run in a different directory.
    /// </summary>
    private static string Root([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", "..", ".."));
}
