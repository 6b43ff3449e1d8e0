using AspireElection.DemoPlumbing;
using AspireElection.Hosting;
using AspireElection.ServiceDefaults;

var builder = WebApplication.CreateBuilder(CommandLine.Page.Read(args));
builder.AddServiceDefaults().AddPageSettings();
var settings = builder.Configuration;
var signIn = AdminLink.AddTo(builder, hostVariables: "DASHBOARD_HOSTS");

foreach (var name in settings.GetList("LOCK_NAME").DefaultIfEmpty("leader-election-demo").Distinct())
{
    // An observer follows the workers' election, and never leads.
    var election = builder.AddElection(name, options =>
    {
        options.Observer = true;
        options.NodeId = "dashboard";
    });
    election.AddFailoverTests(settings["ELECTION_ADMIN_TOKEN"]);
    if (settings["ELECTION_STORE"] == "redis") election.UseRedis("redis");
    else if (settings["ELECTION_STORE"] == "postgres") election.UsePostgres("postgres");
    else election.UseOtherStore(settings);
}

var app = builder.Build();
app.UseExitCodes();
app.UseHostNames("DASHBOARD_HOSTS");
app.MapDefaultEndpoints();
signIn.Map(app, page: "./");
app.MapElectionDashboard("/", signIn.CommandPolicy).RequireAuthorization(AdminLink.Readers);
app.PrintAddress();
await app.RunAsync();
