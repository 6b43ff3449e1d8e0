using System.Diagnostics.Metrics;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using AspireElection.DemoPlumbing;
using AspireElection.Partitions;
using AspireElection.Telemetry;
using AspireElection.Workers.Jobs;
using Microsoft.Extensions.Logging;

namespace AspireElection.Tests.Conventions;

/// <summary>
/// Checks that the reference matches the telemetry and responses that the code produces. An unnoticed rename
/// would silently break operators' alerts.
/// </summary>
public sealed partial class ReferencePageTests
{
    private static readonly string s_telemetry = Manual.Read("docs/reference/telemetry.md");
    private static readonly string s_logEvents = Manual.Read("docs/reference/log-events.md");
    private static readonly string s_demo = Manual.Read("docs/reference/demo.md");

    private static readonly JsonSerializerOptions s_strictJson = new(JsonSerializerDefaults.Web)
    {
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        RespectRequiredConstructorParameters = true,
        RespectNullableAnnotations = true,
    };

    [Fact]
    public void Every_metric_instrument_is_documented_with_its_kind_and_unit()
    {
        RuntimeHelpers.RunClassConstructor(typeof(AspireElection.Jobs.WorkloadController).TypeHandle);
        RuntimeHelpers.RunClassConstructor(typeof(PartitionMetrics).TypeHandle);
        RuntimeHelpers.RunClassConstructor(typeof(AspireElection.Caching.CacheMetrics).TypeHandle);
        RuntimeHelpers.RunClassConstructor(typeof(Alerts).TypeHandle);
        var instruments = new SortedSet<string>(StringComparer.Ordinal);
        using var listener = new MeterListener
        {
            InstrumentPublished = (instrument, _) =>
            {
                if (instrument.Meter.Name == ElectionTelemetry.Name)
                    instruments.Add($"{instrument.Name} | {Kind(instrument)} | {instrument.Unit}");
            },
        };
        listener.Start();
        Assert.Equal(
            instruments,
            new SortedSet<string>(
                InstrumentRow().Matches(s_telemetry).Select(m => $"{m.Groups[1]} | {m.Groups[2]} | {m.Groups[3]}"),
                StringComparer.Ordinal));

        static string Kind(Instrument instrument) => instrument.GetType().Name switch
        {
            var name when name.Contains("Gauge", StringComparison.Ordinal) => "gauge",
            var name when name.StartsWith("UpDownCounter", StringComparison.Ordinal) => "up-down counter",
            var name when name.Contains("Counter", StringComparison.Ordinal) => "counter",
            var name when name.StartsWith("Histogram", StringComparison.Ordinal) => "histogram",
            var name => name,
        };
    }

    [Fact]
    public void Every_log_event_is_documented_with_its_id_and_level()
    {
        var events = LibraryAssemblies.All.Concat([typeof(ContextLog).Assembly, typeof(Alerts).Assembly])
            .SelectMany(assembly => assembly.GetTypes())
            .SelectMany(type =>
                type.GetMethods(
                    BindingFlags.Static | BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic |
                    BindingFlags.DeclaredOnly))
            .Select(method => method.GetCustomAttribute<LoggerMessageAttribute>())
            .OfType<LoggerMessageAttribute>()
            .OrderBy(message => message.EventId)
            .Select(message => string.Create(CultureInfo.InvariantCulture, $"| {message.EventId} | {message.Level} |"));
        Assert.Equal(events, LogEvent().Matches(s_logEvents).Select(row => row.Value));
    }

    [Fact]
    public void The_example_HTTP_responses_in_the_docs_have_the_same_properties_as_real_responses()
    {
        var examples = Block().Matches(s_demo).Select(m => m.Groups[1].Value).ToList();
        Assert.Equal(2, examples.Count);
        AssertSameProperties<ElectionResponse>(examples[0]);
        AssertSameProperties<JobResponse>(examples[1]);

        static void AssertSameProperties<T>(string example)
        {
            using var shown = JsonDocument.Parse(example);
            using var real = JsonDocument.Parse(
                JsonSerializer.Serialize(JsonSerializer.Deserialize<T[]>(example, s_strictJson), s_strictJson));
            Assert.Equal(Names(real.RootElement), Names(shown.RootElement));
        }

        // The order of the JSON properties is compared too, because readers compare the documented example with a real
        // response.
        static IEnumerable<string> Names(JsonElement element) => element.ValueKind switch
        {
            JsonValueKind.Array => element.EnumerateArray().SelectMany(Names),
            JsonValueKind.Object => element.EnumerateObject().SelectMany(p => Names(p.Value).Prepend(p.Name)),
            _ => [],
        };
    }

    [Fact]
    public void The_example_worker_output_in_the_docs_has_the_format_of_real_worker_output()
    {
        const long Term = 1_795_338_843_234_567;
        var text = new EventText("node-1", useColors: false);
        var lines = s_demo.Split('\n');
        foreach (var real in new[]
        {
            text.Started(default),
            text.BecameLeader(default, Term),
            text.LostLeadership(default, Term, LossReason.Stopped),
            text.NewLeader(default, new Leader("node-2", "x", null, Term, default)),
        })
        {
            Assert.Contains(MaskDigits(real), lines.Select(MaskDigits));
        }

        static string MaskDigits(string line) =>
            Digits().Replace(line, digits => new string('0', Math.Min(digits.Length, 3)));
    }

    [GeneratedRegex(@"^\| `(election\.[a-z_.]+)` \| ([a-z -]+) \|(?: ([^\s|]+))? \|", RegexOptions.Multiline)]
    private static partial Regex InstrumentRow();

    [GeneratedRegex(@"^\| \d+ \| (?:Debug|Information|Warning|Error) \|", RegexOptions.Multiline)]
    private static partial Regex LogEvent();

    [GeneratedRegex(@"^```json\n(.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block();

    [GeneratedRegex("[0-9]+")]
    private static partial Regex Digits();
}
