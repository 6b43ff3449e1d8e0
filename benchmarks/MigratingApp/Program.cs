using AspireElection.Benchmarks.Migrations;
using AspireElection.MigratingApp;
using Microsoft.AspNetCore.Builder;

if (args is not [var toolName, var folder] || !Enum.TryParse(toolName, out MigrationTool tool))
    throw new ArgumentException($"Usage: MigratingApp {string.Join('|', Enum.GetNames<MigrationTool>())} FOLDER");

var builder = WebApplication.CreateBuilder();
await using var app = tool switch
{
    MigrationTool.OwnSqlFiles => Startups.WithSqlFiles(builder, folder),
    MigrationTool.OwnSqlFilesAwaited => await Startups.WithAwaitedSqlFilesAsync(builder, folder),
    MigrationTool.DbUp => Startups.WithDbUp(builder, folder),
    MigrationTool.OwnContext => Startups.WithContext(builder),
    MigrationTool.OwnTenants => Startups.WithTenants(builder, folder),
    MigrationTool.MigrateAsyncLoop => await Startups.WithLoopAsync(builder, folder),
    _ => await Startups.WithMigrateAsync(builder),
};

app.Urls.Add("http://127.0.0.1:0");
await app.StartAsync();
Console.WriteLine("listening");

// The input also ends if the benchmark is killed.
await Console.In.ReadToEndAsync();
await app.StopAsync();
