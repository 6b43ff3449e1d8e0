using AspireElection.Dashboard;
using AspireElection.DemoPlumbing.Settings;

var problems = new List<string>();
var settings = DashboardSettings.Read(args, Environment.GetEnvironmentVariable, problems);
if (settings is null)
{
    problems.ForEach(Console.Error.WriteLine);
    if (problems.Count > 0)
        return 2;
    Console.Write(DashboardSettings.Help);
    return 0;
}

await using var app = DashboardApp.Create(settings, settings.Open);
try
{
    await app.StartAsync();
}
catch (Exception exception)
    when (ListenUrls.DescribeBindFailure(settings.UrlsSource, settings.Urls, exception) is { } line)
{
    // A failure to bind the port exits with code 1, as in the workers. Code 2 is reserved for invalid settings.
    Console.Error.WriteLine(line);
    return 1;
}

Console.WriteLine(
    $"Election page for {string.Join(", ", settings.Elections)} ({settings.Store.Description}): " +
    $"{string.Join(" ", app.Urls)}");
await app.WaitForShutdownAsync();
return 0;
