using AspireElection.Jobs;
using AspireElection.Stores.Files;

namespace AspireElection.Tests.Platforms;

/// <summary>Decisions that depend on the operating system, tested with the inputs of each system.</summary>
public sealed class PlatformTests
{
    [Theory]
    [InlineData(true, true, false, "globalization-invariant mode")]
    [InlineData(true, false, false, "ICU is not loaded")]
    [InlineData(true, false, true, "check its spelling")]
    [InlineData(false, false, false, "Install the tzdata package")]
    [InlineData(false, true, false, "Install the tzdata package")]
    [InlineData(false, true, true, "check its spelling")]
    public void The_error_for_a_missing_time_zone_names_the_cause(
        bool isWindows, bool isInvariant, bool resolvesIanaIds, string cause)
    {
        var message = new TimeZoneSupport(isWindows, isInvariant, resolvesIanaIds).ExplainMissing("Asia/Tokyo");

        Assert.StartsWith("The time zone 'Asia/Tokyo' was not found", message);
        Assert.Contains(cause, message);
    }

    [Theory]
    [InlineData(@"C:\data", false)]
    [InlineData(@"\\?\C:\data", false)]
    [InlineData(@"\\.\C:\data", false)]
    [InlineData(@"N:\data", true)]
    [InlineData(@"\\?\N:\data", true)]
    [InlineData(@"\\server\share", true)]
    [InlineData(@"\\?\UNC\server\share", true)]
    public void Only_UNC_paths_and_mapped_drives_are_Windows_shares(string path, bool isShare) =>
        Assert.Equal(
            isShare,
            NetworkFolder.IsWindowsShare(path, drive => drive[0] == 'N' ? DriveType.Network : DriveType.Fixed));

    [Theory]
    [InlineData("apfs", false)]
    [InlineData("smbfs", true)]
    [InlineData("afpfs", true)]
    [InlineData("webdav", true)]
    public void The_network_file_systems_of_macOS_are_recognized(string type, bool isNetwork) =>
        Assert.Equal(isNetwork, NetworkFolder.IsNetworkType(type));

    [Theory]
    [InlineData("web-1.shop_a", "web-1.shop_a")]
    [InlineData("BÜRO-PC", "B_RO-PC-88e708")]
    [InlineData("开发机", "___-092996")]
    public void Any_computer_name_yields_a_valid_node_ID(string computer, string nodeId)
    {
        Assert.Equal(nodeId, DefaultNodeId.FromMachineName(computer));
        Assert.True(ElectionOptionsValidator.IsName(nodeId));
    }
}
