using AspireElection.Workers;
using Microsoft.AspNetCore.Builder;

namespace AspireElection.Tests.Workers;

[Suite(TestSuite.Smoke)]
public sealed class HomePageTests
{
    [Fact]
    public async Task The_home_page_of_the_application_replaces_that_of_the_demo()
    {
        await using var app = TestWorker.Build(WorkerInProcess.ToHostArguments("--store memory"));
        app.MapGet("/", () => "my shop");
        await app.StartAsync();
        using var http = new HttpClient();

        Assert.Equal("my shop", await http.GetStringAsync(new Uri(app.Urls.First())));
        await app.StopAsync();
    }
}
