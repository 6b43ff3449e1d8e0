using YamlDotNet.Core;
using YamlDotNet.Serialization;

namespace AspireElection.Tests.Deployment;

/// <summary>The services of <c>deploy/compose.yaml</c>.</summary>
internal sealed class ComposeFile
{
    private readonly Document _document;

    private ComposeFile(Document document) => _document = document;

    public static string Path { get; } = System.IO.Path.Combine(SourceFolder.Root, "deploy", "compose.yaml");

    public IEnumerable<string> Workers =>
        _document.Services.Where(s => s.Value.Image == Deployment.Images.Worker).Select(s => s.Key);

    public IEnumerable<string> Images => _document.Services.Values.Select(s => s.Image);

    public static ComposeFile Read()
    {
        using var text = File.OpenText(Path);
        var reader = new DeserializerBuilder().IgnoreUnmatchedProperties().Build();
        return new(reader.Deserialize<Document>(new MergingParser(new Parser(text))));
    }

    /// <summary>Returns a service's environment, with the password substituted for the required variable.</summary>
    public IReadOnlyDictionary<string, string> Environment(string service, string password) =>
        _document.Services[service].Environment.ToDictionary(v => v.Key, v =>
            v.Value == _document.Password ? password : v.Value);

    private sealed class Document
    {
        [YamlMember(Alias = "x-password")]
        public string Password { get; set; } = "";

        [YamlMember(Alias = "services")]
        public Dictionary<string, Service> Services { get; set; } = [];
    }

    private sealed class Service
    {
        [YamlMember(Alias = "image")]
        public string Image { get; set; } = "";

        [YamlMember(Alias = "environment")]
        public Dictionary<string, string> Environment { get; set; } = [];
    }
}
