using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Reflection;
using System.Reflection.Emit;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using AspireElection.Caching;

namespace AspireElection.Tests.Caching;

public sealed partial class CacheJsonTests
{
    private static readonly Rate Euro = new("secret", 2);

    private static Dictionary<string, int> IgnoringCase => new(StringComparer.OrdinalIgnoreCase) { ["secret"] = 1 };

    [Fact]
    public void An_encapsulated_entity_is_restored()
    {
        var order = Shared(new Order(7L));

        Assert.Equal((7, 7L, Euro, "new"), (order.Id, order.Number, order.Lines.Single(), order.Tags.Single()));
    }

    [Fact]
    public void Ordinary_values_are_shared()
    {
        Assert.Equal((1, "a"), Shared(new Box<(int, string)?>((1, "a"))).Value);
        Assert.Equal(Euro, Shared(new Rates([Euro])).Find("SECRET"));
        Shared<IReadOnlyList<Rate>>(new[] { Euro });
        Shared<IReadOnlyList<Rate>>([Euro]);
        Shared(new Dictionary<string, byte[]>(StringComparer.Ordinal) { ["a"] = [1] });
        Shared(Enumerable.Range(0, 50).Select(id => new Order(id)).ToImmutableHashSet());
        Shared<ICollection<Rate>>(new HashSet<Rate>(ReferenceEqualityComparer.Instance) { Euro });
        Shared<Shape>(new Circle(2));
    }

    [Fact]
    public void A_proxy_is_shared_as_its_entity()
    {
        var proxy = AssemblyBuilder.DefineDynamicAssembly(new("Proxies"), AssemblyBuilderAccess.Run)
            .DefineDynamicModule("Proxies")
            .DefineType("Castle.Proxies.EntityProxy", TypeAttributes.Public, typeof(Entity));

        Assert.Equal(typeof(Entity), Shared((Entity)Activator.CreateInstance(proxy.CreateType())!).GetType());
    }

    [Fact]
    public void A_difference_names_what_is_lost()
    {
        Lossy<Entity[]>("Order", [new Order(1)]);
        Lossy("comparer", IgnoringCase);
        Lossy<IReadOnlyDictionary<string, int>>("comparer", IgnoringCase.AsReadOnly());
        Lossy("JsonElement", new Box<object>("secret"));
        Lossy("JsonElement", new Settings { Extra = { ["secret"] = 1 } });
        Lossy("Settings.Enabled", new Settings { Enabled = false });
        Lossy("Settings.Hidden", new Settings { Hidden = "secret" });
        Lossy("comparer", new SortedDictionary<string, int>(StringComparer.Ordinal) { ["B"] = 1, ["a"] = 2 });
        Lossy("Policy._role", new Policy().Require("secret"));
        Lossy("Stack", new Stack<int>([1, 2]));
        Lossy("FrozenDictionary", new Box<FrozenDictionary<string, int>>(IgnoringCase.ToFrozenDictionary()));
    }

    [Fact]
    public void AllowLossyJson_accepts_a_difference_but_not_unreadable_JSON()
    {
        Assert.Null(Json<Entity>(allowLossy: true).Encode(new Order(1)).Difference);
        Assert.Throws<JsonException>(() => Json<FrozenSet<int>>(allowLossy: true).Encode([1]));
    }

    [Fact]
    public void JSON_that_cannot_be_parsed_is_rejected_without_quoting_data()
    {
        Rejected<Dictionary<string, int>>("Int32", """{"secret":"secret"}""");
        Rejected<Entity>("Int32", """{"id":"secret"}""");
    }

    [Fact]
    public void The_format_is_that_of_the_web_defaults_and_allows_a_smaller_reader()
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(new Order(7), JsonSerializerOptions.Web);

        Assert.Equal(json, Json<Order>().Encode(Json<Order>().Parse(json, JsonNotes.None)).Json.ToArray());
        Assert.Equal(7, Json<Entity>().Parse(json, JsonNotes.None).Id);
    }

    [Fact]
    public void A_generated_contract_is_checked()
    {
        Shared(new Rates([Euro]), Generated.Default.Rates);
        Shared(new Rate(null!, 1), Generated.Default.Rate);
        Shared(new Settings(), Generated.Default.Settings);
        Lossy("Settings.Ignored", new Settings { Ignored = "secret" }, Generated.Default.Settings);
        Lossy("Entity.Id", Entity.Create(1), Generated.Default.Entity);
        Lossy("comparer", new(StringComparer.InvariantCulture), Generated.Default.DictionaryStringInt32);
        Lossy("IncludeFields", (1, 2), Generated.Default.ValueTupleInt32Int32);
        Uncovered("Rate.Price", new Coded("secret"), Generated.Default.Coded, Generated.Default.Rate);
    }

    [Fact]
    public void A_customized_contract_keeps_its_names_and_references()
    {
        var resolver = new DefaultJsonTypeInfoResolver();
        var contract = (JsonTypeInfo<Settings>)resolver.GetTypeInfo(
            typeof(Settings), new() { TypeInfoResolver = resolver, ReferenceHandler = ReferenceHandler.Preserve });
        contract.Properties.Single(property => property.Name == "Parent").Name = "up";
        var cycle = new Settings();
        cycle.Parent = cycle;

        Shared(cycle, contract);
        Uncovered("Settings.Parent", new Settings(), Generated.Default.Settings, contract);
    }

    private static CacheJson<T> Json<T>(
        JsonTypeInfo<T>? contract = null, bool allowLossy = false, string? lossyMember = null)
    {
        var options = new CacheWarmingOptions<T> { JsonTypeInfo = contract, AllowLossyJson = allowLossy };
        if (lossyMember is not null)
            options.LossyMembers.Add(lossyMember);

        return new(new("shop", "catalog", TimeSpan.FromHours(1), null, options));
    }

    private static T Shared<T>(T value, JsonTypeInfo<T>? contract = null)
    {
        var encoded = Json(contract).Encode(value);
        Assert.Null(encoded.Difference);

        // Parsing skips the comparison for an identical description, which would hide a type that fails it.
        var description = new ContractDescription(contract ?? ReflectedContract.Extended<T>());
        Assert.Null(description.FindGap(encoded.Notes.Contract!));
        return Json(contract).Parse(encoded.Json, encoded.Notes);
    }

    private static void Lossy<T>(string name, T value, JsonTypeInfo<T>? contract = null)
    {
        var encoded = Json(contract).Encode(value);
        Assert.Contains(name, encoded.Difference);
        Assert.DoesNotContain("secret", encoded.Difference);
        Assert.Equal(value, encoded.Served);
    }

    private static void Uncovered<TWriter, TReader>(
        string name, TWriter value, JsonTypeInfo<TWriter>? writer = null, JsonTypeInfo<TReader>? reader = null)
    {
        var error = Assert.Throws<JsonException>(() => Send(value, Json(writer), Json(reader)));
        Assert.Contains(name, error.Message);
        Assert.DoesNotContain("secret", error.ToString());
    }

    private static void Rejected<T>(string name, string json)
    {
        var bytes = Encoding.UTF8.GetBytes(json);
        var error = Assert.Throws<JsonException>(() => Json<T>().Parse(bytes, JsonNotes.None));
        Assert.Contains(name, error.Message);
        Assert.DoesNotContain("secret", error.ToString());
    }

    public sealed class Policy
    {
        private string? _role;

        public Policy Require(string role)
        {
            _role = role;
            return this;
        }

        public bool Allows(string role) => _role is null || _role == role;
    }

    public class Entity
    {
        public int Id { get; private set; }

        public static Entity Create(int id) => new() { Id = id };

        protected void Identify(int id) => Id = id;
    }

    private sealed class Order : Entity
    {
        private readonly List<Rate> _lines = [];
        private readonly HashSet<string> _tags = new(StringComparer.OrdinalIgnoreCase);

        public Order(long seed)
        {
            Identify((int)seed);
            Number = seed;
            _lines.Add(Euro);
            _tags.Add("new");
        }

        private Order()
        {
        }

        public long Number { get; }

        public IReadOnlyCollection<Rate> Lines => _lines.AsReadOnly();

        public IEnumerable<string> Tags => _tags;
    }

    private sealed class Rates(Rate[] all)
    {
        private readonly Dictionary<string, Rate> _byCode =
            all.ToDictionary(rate => rate.Code, StringComparer.OrdinalIgnoreCase);

        public readonly Func<decimal, decimal> Round = Math.Round;

        public Rate[] All { get; } = all;

        public Settings Built { get; } = new() { Hidden = "index" };

        public FrozenSet<string> Codes { get; } = all.Select(rate => rate.Code).ToFrozenSet();

        public Dictionary<string, Rate> ByCode { get; } =
            all.ToDictionary(rate => rate.Code, StringComparer.OrdinalIgnoreCase);

        public Rate? Find(string code) => _byCode.GetValueOrDefault(code);
    }

    private sealed class Settings
    {
        public Settings? Parent { get; set; }

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public bool Enabled { get; set; } = true;

        [JsonIgnore]
        public string? Ignored { get; set; }

        [JsonExtensionData]
        public Dictionary<string, object> Extra { get; set; } = [];

        public long Now => Enabled ? TimeProvider.System.GetTimestamp() : 0;

        internal string? Hidden { get; set; }
    }

    private sealed record Rate(string Code, decimal Price);

    private sealed record Coded(string Code);

    private sealed record Box<T>(T Value);

    [JsonDerivedType(typeof(Circle), "circle")]
    private abstract record Shape;

    private sealed record Circle(int Radius) : Shape;

    [JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
    [JsonSerializable(typeof(Rates))]
    [JsonSerializable(typeof(Coded))]
    [JsonSerializable(typeof(Entity))]
    [JsonSerializable(typeof(Settings))]
    [JsonSerializable(typeof((int, int)))]
    [JsonSerializable(typeof(Dictionary<string, int>))]
    private sealed partial class Generated : JsonSerializerContext;
}
