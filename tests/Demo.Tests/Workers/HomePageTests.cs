using AspireElection.DemoPlumbing.Worker;
using AspireElection.Workers;
using AspireElection.Workers.Output;
using AspireElection.Workers.Settings;
using Microsoft.AspNetCore.Builder;

namespace AspireElection.Tests.Workers;

[Suite(TestSuite.Smoke)]
public sealed class HomePageTests
{
    [Fact]
    public async Task The_home_page_of_the_application_replaces_that_of_the_demo()
    {
        var (settings, _, _) = SettingsReader.Read(["--store", "memory"], _ => null, _ => null);
        using var lines = new LineWriter(new CapturedOutput());
        await using var app = TestWorker.Build(settings!, lines);
        Demo.Prepare(app);
        app.MapGet("/", () => "my shop");
        await app.StartAsync();
        using var http = new HttpClient();

        Assert.Equal("my shop", await http.GetStringAsync(new Uri(app.Urls.First())));
        await app.StopAsync();
    }
}
