using System.Formats.Tar;
using System.IO.Compression;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using AspireElection.AppHost.Servers;

namespace AspireElection.Stores.Tests.Deployment;

/// <summary>
/// A local container registry with one empty image that has the settings of the official .NET images.
/// </summary>
internal sealed class BaseImageRegistry : IDisposable
{
    private const string Json = "application/vnd.docker.distribution.manifest.v2+json";

    private readonly HttpListener _listener = new();
    private readonly Dictionary<string, byte[]> _blobs = [];
    private readonly byte[] _manifest;

    public BaseImageRegistry()
    {
        var layer = Layer();
        var config = Encoding.UTF8.GetBytes($$"""
            {"architecture":"amd64","os":"linux","rootfs":{"type":"layers","diff_ids":["{{Digest(layer)}}"]},"history":[{"created_by":"a test"}],
             "config":{"Env":["PATH=/usr/bin","APP_UID=1654","ASPNETCORE_HTTP_PORTS=8080"] } }
            """);
        var packed = Packed(layer);
        _blobs[Digest(config)] = config;
        _blobs[Digest(packed)] = packed;
        _manifest = Encoding.UTF8.GetBytes($$"""
            {"schemaVersion":2,"mediaType":"{{Json}}",
             "config":{"mediaType":"application/vnd.docker.container.image.v1+json","size":{{config.Length}},"digest":"{{Digest(config)}}"},
             "layers":[{"mediaType":"application/vnd.docker.image.rootfs.diff.tar.gzip","size":{{packed.Length}},"digest":"{{Digest(packed)}}"}]}
            """);
        var port = LoopbackPort.Free();
        Image = $"localhost:{port}/base:latest";
        _listener.Prefixes.Add($"http://localhost:{port}/");
        _listener.Start();
        _ = AnswerAsync();
    }

    public string Image { get; }

    public void Dispose() => _listener.Close();

    private async Task AnswerAsync()
    {
        try
        {
            while (true)
            {
                var context = await _listener.GetContextAsync();
                var path = context.Request.Url!.AbsolutePath;
                var content = path.Contains("/manifests/", StringComparison.Ordinal) ? _manifest : _blobs.GetValueOrDefault(path.Split('/')[^1]);
                context.Response.StatusCode = content is null ? 404 : 200;
                if (content is not null)
                {
                    context.Response.ContentType = content == _manifest ? Json : "application/octet-stream";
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

    private static byte[] Layer()
    {
        var tar = new MemoryStream();
        using (var writer = new TarWriter(tar, leaveOpen: true))
            writer.WriteEntry(new PaxTarEntry(TarEntryType.Directory, "etc/"));
        return tar.ToArray();
    }

    private static byte[] Packed(byte[] layer)
    {
        var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest, leaveOpen: true))
            gzip.Write(layer);
        return packed.ToArray();
    }

    private static string Digest(byte[] content) => $"sha256:{Convert.ToHexStringLower(SHA256.HashData(content))}";
}
