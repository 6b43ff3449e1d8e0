using System.Runtime.CompilerServices;
using AspireElection.Dashboard.Nodes;

namespace AspireElection.Tests.Page;

/// <summary>
/// Lets the election pages in this process wait for a worker on saturated cores, where a command can take longer than
/// the page's 3 s. The browser tests keep that timeout.
/// </summary>
internal static class NodeCommandTimeout
{
    /// <summary>
    /// The page has no setting for this timeout. The JIT compiler treats a read-only field as a constant, so the field
    /// must be overwritten before any of the page's code runs.
    /// </summary>
    [ModuleInitializer]
    internal static void Extend() => Unsafe.AsRef(in NodeClient.DrillTimeout) = TimeSpan.FromSeconds(30);
}
