using AspireElection.Hosting;

namespace AspireElection.Tests.Core;

/// <summary>Verifies that applications written against a released version still compile.</summary>
public sealed class PublicApiTests
{
    /// <summary>
    /// New members are listed in their project's <c>PublicAPI.Shipped.txt</c> and need not be added to
    /// <c>public-api.txt</c>.
    /// </summary>
    [Fact]
    public void Every_released_public_member_still_exists()
    {
        var surface = ApiSurface.Of(LibraryAssemblies.All.Append(typeof(WebElectionExtensions).Assembly)).ToHashSet();
        Assert.All(File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "public-api.txt")), released =>
            Assert.Contains(released, surface));
    }
}
