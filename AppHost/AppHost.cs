using AspireElection.AppHost;

if (DemoFlags.Read(ref args, defaultStore: "redis", defaultReplicas: 3) is not { } flags) return;
var builder = DistributedApplication.CreateBuilder(args).AddDemoDefaults();
var machine = await builder.ProbeMachineAsync(flags); // Finds out where each server can run.

IResourceBuilder<IResourceWithConnectionString>? redis = machine.Redis switch
{
    Runs.InContainer => builder.AddRedis("redis"),
    Runs.Locally => builder.AddLocalRedis("redis"),
    Runs.Embedded => builder.AddGarnet("redis"),
    _ => null,
};
IResourceBuilder<IResourceWithConnectionString>? database = machine.Postgres switch
{
    Runs.InContainer => builder.AddPostgres("postgres"),
    Runs.Locally => builder.AddLocalPostgres("postgres"),
    Runs.Embedded => builder.AddSqlite("sqlite"),
    _ => null,
};
var store = machine.Store switch
{
    "redis" => redis,
    "postgres" => database,
    "etcd" => machine.Etcd == Runs.Locally ? builder.AddLocalEtcd("etcd") : builder.AddEtcd("etcd"),
    _ => null, // The file store and a quorum need no server.
};

var election = builder.Configuration["LOCK_NAME"] ?? "leader-election-demo";
var worker = AddWebProject("worker", "../Workers").WithReplicas(flags.Replicas).WithElection(election, store);
if (redis is not null && redis != store) worker.WithReference(redis).WaitFor(redis);
if (database is not null && database != store) worker.WithReference(database).WaitFor(database);

if (machine.Store == "quorum")
{
    worker.WithQuorum(); // Only a peer can read a quorum, so the workers serve the election page.
    builder.AddDemoSupport(flags, worker, page: worker);
}
else
{
    var page = AddWebProject("dashboard", "../Dashboard").WithExternalHttpEndpoints()
        .WithUrlForEndpoint("http", url => url.DisplayText = "Election");
    if (store is not null) page.WithReference(store).WaitFor(store);
    else builder.AddFileStore(worker, page);
    builder.AddDemoSupport(flags, worker, page);
}

await using var app = builder.Build();
await app.RunAsync();

IResourceBuilder<DotnetProjectResource> AddWebProject(string name, string path) => builder
    .AddDotnetProject(name, path, options => options.ExcludeLaunchProfile = true)
    .WithHttpEndpoint().WithHttpHealthCheck("/health")
    .WithEnvironment("ELECTION_STORE", machine.Store).WithEnvironment("LOCK_NAME", election);
