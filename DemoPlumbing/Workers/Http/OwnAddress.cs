using AspireElection.AspNetCore;
using AspireElection.Workers.Settings;
using Microsoft.AspNetCore.Hosting.Server;

namespace AspireElection.Workers.Http;

/// <summary>The address at which other nodes reach this node. It is known once the server is listening.</summary>
internal sealed class OwnAddress(IServer server, WorkerSettings settings)
{
    private string? _url;

    /// <summary>An absolute URL, or null while the server is not listening.</summary>
    public string? Url => _url ??= ServerAddress.Resolve(server, settings.Address?.Host, settings.Address?.Port);
}
