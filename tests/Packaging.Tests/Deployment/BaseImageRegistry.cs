using System.Formats.Tar;
using System.IO.Compression;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using AspireElection.AppHost.Servers;

namespace AspireElection.Tests.Deployment;

/// <summary>
/// A local container registry with one empty image that has the settings of the official .NET images.
/// </summary>
internal sealed class BaseImageRegistry : IDisposable
{
    private const string ManifestMediaType = "application/vnd.docker.distribution.manifest.v2+json";

    // A client that disconnects during a response must not end the loop that serves the others.
    private readonly HttpListener _listener = new() { IgnoreWriteExceptions = true };
    private readonly Dictionary<string, byte[]> _blobs = [];
    private readonly byte[] _manifest;

    public BaseImageRegistry()
    {
        var layer = CreateLayer();
        var config = Encoding.UTF8.GetBytes($$"""
            {"architecture":"amd64","os":"linux","rootfs":{"type":"layers","diff_ids":["{{Digest(layer)}}"]},
             "history":[{"created_by":"a test"}],
             "config":{"Env":["PATH=/usr/bin","APP_UID=1654","ASPNETCORE_HTTP_PORTS=8080"] } }
            """);
        var compressed = Compress(layer);
        _blobs[Digest(config)] = config;
        _blobs[Digest(compressed)] = compressed;
        _manifest = Encoding.UTF8.GetBytes($$"""
            {"schemaVersion":2,"mediaType":"{{ManifestMediaType}}",
             "config":{"mediaType":"application/vnd.docker.container.image.v1+json",
               "size":{{config.Length}},"digest":"{{Digest(config)}}"},
             "layers":[{"mediaType":"application/vnd.docker.image.rootfs.diff.tar.gzip",
               "size":{{compressed.Length}},"digest":"{{Digest(compressed)}}"}]}
            """);
        var port = LoopbackPort.Free();
        Image = $"localhost:{port}/base:latest";
        _listener.Prefixes.Add($"http://localhost:{port}/");
        _listener.Start();
        _ = ServeAsync();
    }

    public string Image { get; }

    public void Dispose() => _listener.Close();

    private async Task ServeAsync()
    {
        try
        {
            while (true)
            {
                var context = await _listener.GetContextAsync();
                var path = context.Request.Url!.AbsolutePath;
                var content = path.Contains("/manifests/", StringComparison.Ordinal)
                    ? _manifest
                    : _blobs.GetValueOrDefault(path.Split('/')[^1]);
                context.Response.StatusCode = content is null ? 404 : 200;
                if (content is not null)
                {
                    context.Response.ContentType = content == _manifest
                        ? ManifestMediaType
                        : "application/octet-stream";
                    context.Response.Headers["Docker-Content-Digest"] = Digest(content);
                    await context.Response.OutputStream.WriteAsync(content);
                }

                context.Response.Close();
            }
        }
        catch (Exception exception) when (exception is HttpListenerException or ObjectDisposedException)
        {
            // The test has finished.
        }
    }

    private static byte[] CreateLayer()
    {
        var tar = new MemoryStream();
        using (var writer = new TarWriter(tar, leaveOpen: true))
            writer.WriteEntry(new PaxTarEntry(TarEntryType.Directory, "etc/"));
        return tar.ToArray();
    }

    private static byte[] Compress(byte[] layer)
    {
        var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest, leaveOpen: true))
            gzip.Write(layer);
        return compressed.ToArray();
    }

    private static string Digest(byte[] content) => $"sha256:{Convert.ToHexStringLower(SHA256.HashData(content))}";
}
