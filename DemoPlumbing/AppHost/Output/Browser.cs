using System.ComponentModel;
using System.Diagnostics;

namespace AspireElection.AppHost;

/// <summary>Opens a URL in the default browser, and prints an error if no browser can be launched.</summary>
internal static class Browser
{
    public static async Task OpenAsync(Uri page, CancellationToken cancellation)
    {
        await TcpProbe.WaitUntilListeningAsync(page, cancellation);
        try
        {
            using var opener = Process.Start(CreateStartInfo(page.AbsoluteUri));
        }
        catch (Win32Exception exception)
        {
            Console.WriteLine($"--open: could not open {page.GetLeftPart(UriPartial.Path)}: {exception.Message}");
        }
    }

    private static ProcessStartInfo CreateStartInfo(string page) =>
        OperatingSystem.IsWindows() ? new ProcessStartInfo(page) { UseShellExecute = true }
        : new ProcessStartInfo(OperatingSystem.IsMacOS() ? "open" : "xdg-open", [page])
        {
            // Keep the browser launcher's output out of the AppHost's console.
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
}
