using System.Net;
using System.Net.Sockets;
using AspireElection.DemoPlumbing.Settings;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Page;

/// <summary>Tests how the process of the standalone page reports that it cannot bind its port.</summary>
[Suite(TestSuite.Smoke)]
public sealed class DashboardProcessTests
{
    [Theory]
    [InlineData("--port PORT", null, "--port")]
    [InlineData("--urls http://127.0.0.1:PORT", null, "--urls")]
    [InlineData("", "ASPNETCORE_URLS=http://127.0.0.1:PORT", "ASPNETCORE_URLS")]
    public async Task Port_in_use_prints_one_line_that_names_the_setting_and_exits_with_code_1(
        string flags, string? variable, string source)
    {
        using var folder = new LockFolder();
        using var occupied = new TcpListener(IPAddress.Loopback, 0);
        occupied.Start();
        var port = $"{((IPEndPoint)occupied.LocalEndpoint).Port}";
        var info = WorkerProcess.StartInfo("Dashboard", $"--lock-dir \"{folder.Path}\" {WithPort(flags)}");
        // The output directory of the tests contains the logging configuration of the workers.
        info.WorkingDirectory = Path.GetTempPath();
        await using var dashboard = new WorkerProcess(info, variable is null ? [] : [WithPort(variable)]);
        Assert.Equal(1, await dashboard.WaitForExitAsync());
        Assert.StartsWith(
            $"{source}: cannot listen on http://127.0.0.1:{port}: ",
            Assert.Single(dashboard.Errors),
            StringComparison.Ordinal);
        Assert.Empty(dashboard.Output);

        string WithPort(string text) => text.Replace("PORT", port, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(SocketError.AccessDenied)]
    [InlineData(SocketError.AddressNotAvailable)]
    [InlineData(SocketError.AddressFamilyNotSupported)]
    public void Other_bind_errors_are_reported_like_a_port_in_use(SocketError error)
    {
        var refused = new SocketException((int)error);
        Assert.Equal(
            $"--port: cannot listen on http://127.0.0.1:80: {refused.Message}; choose another port, " +
            "or 0 for a free one",
            ListenUrls.DescribeBindFailure("--port", "http://127.0.0.1:80", refused));
        Assert.Null(
            ListenUrls.DescribeBindFailure(
                "--port", "http://127.0.0.1:80", new InvalidOperationException("another reason")));
    }
}
