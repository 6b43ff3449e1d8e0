using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Collections.Specialized;
using System.ComponentModel;
using System.Globalization;
using System.Net;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using AspireElection.Caching;
using System.Text.RegularExpressions;

namespace AspireElection.Tests.Caching;

/// <summary>Private state, ignored members, identity and nodes.</summary>
public sealed partial class CacheJsonTests
{
    [Fact]
    public void Private_state_is_shared_only_while_it_is_what_the_constructor_builds()
    {
        Check(() => new decimal[12], rates => rates[2] = 19);
        Check(() => new Dictionary<string, bool> { ["secret"] = false }, flags => flags["secret"] = true);
        Check(() => new Box<HashSet<string>>(["a"]), index => index.Value.SymmetricExceptWith(["a", "secret"]));
        Check(() => new StringBuilder("a"), text => text[0] = 'b');
        Check(() => new long[] { 10 }, limit => limit[0] = 20);
        Check(() => new[] { DateTime.MaxValue }, until => until[0] = DateTime.UnixEpoch);
        Check(() => new NameValueCollection { ["a"] = "b" }, values => values["a"] = "secret");
        Check(() => new Func<int, int>[] { Math.Abs }, rules => rules[0] = Math.Sign);
        Check(() => new[] { Times(2) }, rules => rules[0] = Times(3));
        Check(() => new[] { new Regex("a+") }, patterns => patterns[0] = new("b+"));
        Check(() => new[] { IPAddress.Parse("10.0.0.1") }, hosts => hosts[0] = IPAddress.Loopback);
        Check(() => new[] { new CultureInfo("") }, cultures => cultures[0] = null!);
        Check(() => new[] { BigInteger.Pow(7, 70) }, numbers => numbers[0]++);
        Check(() => new IDisposable?[1], services => services[0] = Stream.Null);
        Check(() => new[] { default(ImmutableArray<int>) }, arrays => arrays[0] = [1]);
        Check(() => new[] { "ab".ToLookup(letter => 1) }, lookups => lookups[0] = "ab".ToLookup(letter => 2));
        Check(() => new[] { new SortedSet<int>(Descending) }, sets => sets[0] = new(Comparer<int>.Create((_, _) => 0)));

        static Func<int, int> Times(int factor) => number => number * factor;

        static void Check<T>(Func<T> create, Action<T> change)
        {
            Hidden<T>.Create = create;
            var loaded = new Hidden<T>();
            Shared(loaded);
            loaded.Change(change);
            Lossy("._state", loaded);
        }
    }

    [Fact]
    public void Text_and_state_beside_the_JSON_of_a_member_are_not_lost()
    {
        Lossy("Box<StringBuilder>.Value", new Box<StringBuilder>(new("secret")));
        Lossy("Page.Total", new Page { Total = 7 });
        Lossy("Tag.Note", new Box<Tag>(new("a") { Note = "secret" }));
        Shared(new Box<Tag>(new("a")));
    }

    [Fact]
    public void Locks_events_lazy_indexes_and_long_chains_are_no_difference()
    {
        var ledger = new Journal([.. Enumerable.Range(0, 20_000).Select(id => new Group { Name = $"{id}" })]);
        ledger.PropertyChanged += (_, _) => { };
        Assert.Equal("7", Shared(ledger).Find("7").Name);

        Assert.NotNull(ledger.Find("7"));
        Assert.Equal("7", Shared(ledger).Find("7").Name);
    }

    [Fact]
    public void A_hash_code_that_only_one_side_has_computed_is_no_difference()
    {
        Assert.Equal(7, Shared(new Hashed[] { new(7) }.Distinct().ToList()).Single().Id);
        Assert.Contains(new(7), Shared(new HashSet<Hashed>([new(7)], ReferenceEqualityComparer.Instance)));
        Lossy("Hashed._hashCode", new Hashed(7).WithHashCode(8));
    }

    [Fact]
    public void Common_types_and_collections_of_the_framework_are_shared()
    {
        var rates = Enumerable.Range(0, 50).Select(id => new Rate($"{id}", id)).ToArray();
        Shared((DateTime.UnixEpoch, DateTimeOffset.UnixEpoch, TimeSpan.MaxValue, Guid.NewGuid(), (Half)1, Int128.One));
        Shared((new Uri("http://a/b#c"), new Uri("b", UriKind.Relative), new Version(1, 2), new byte[] { 1 }));
        Shared((new float[] { 1, 2, 3 }.AsMemory(1), KeyValuePair.Create(1, "a"), Tuple.Create(1, Euro)));
        Shared((JsonDocument.Parse("""{"a":[1]}"""), JsonElement.Parse("1.0"), (JsonElement?)null));
        Shared((rates.ToImmutableArray(), rates.ToImmutableList(), rates.ToImmutableHashSet(), rates.ToHashSet()));
        Shared((new Queue<Rate>(rates), new LinkedList<Rate>(rates), rates.ToImmutableDictionary(rate => rate.Code)));
        Shared(new ConcurrentDictionary<string, Rate>(rates.ToDictionary(rate => rate.Code)));
        Shared<IReadOnlyDictionary<string, Rate>>(rates.ToFrozenDictionary(rate => rate.Code));
        Shared<IReadOnlyDictionary<string, Rate>>(rates.ToDictionary(rate => rate.Code).AsReadOnly());
        Shared<IReadOnlyCollection<Rate>>(rates.ToFrozenSet());
        Shared<IReadOnlySet<Rate>>(rates.ToFrozenSet());
        Shared(new Box<IReadOnlySet<string>>(rates.Select(rate => rate.Code).ToHashSet()));
        Shared<IEnumerable<KeyValuePair<string, DayOfWeek>>>(new Dictionary<string, DayOfWeek> { ["a"] = 0 });
        Shared(rates.Select(rate => new Group { Name = rate.Code }));
    }

    [Fact]
    public void An_ignored_member_that_has_data_is_a_difference_and_stays_out_of_the_JSON()
    {
        Lossy("User.IsStaff", new[] { new User(), new User { IsStaff = true } });
        Lossy("User.Blocked", new User { Name = "secret", Blocked = ["secret"] });
        Lossy("User.Blocked", new User { Blocked = null });
        Lossy("User.Group", new User { Group = new() });
        Shared(new User());

        var json = Json<User>().Encode(new() { Blocked = ["secret"] }).Json;
        Assert.DoesNotContain("secret", Encoding.UTF8.GetString(json.Span));
    }

    [Fact]
    public void An_ignored_navigation_is_shared_only_if_all_its_objects_are_elsewhere_in_the_value()
    {
        var group = new Group();
        var user = new User { Group = group };
        group.Members.Add(user);
        Assert.Null(Shared((user, group)).user.Group);

        group.Members.Add(new());
        Lossy("Group.Members", (user, group));
    }

    [Fact]
    public void Accepting_the_loss_of_one_member_leaves_the_others_checked()
    {
        var json = Json<User>(lossyMember: "User.Blocked");
        var user = new User { Blocked = ["a"] };

        Assert.Contains("LossyMembers.Add(\"User.Blocked\")", Json<User>().Encode(user).Difference);
        Assert.Empty(json.Encode(user).Served.Blocked!);
        Assert.Contains("User.IsStaff", json.Encode(new() { IsStaff = true, Blocked = ["a"] }).Difference);
        Assert.Null(Json<Policy>(lossyMember: "Policy._role").Encode(new Policy().Require("a")).Difference);
    }

    [Fact]
    public void An_object_that_would_become_two_unequal_objects_is_a_difference()
    {
        var group = new Group();
        var withList = new Box<List<int>>([1]);

        Lossy("Box<Group>.Value", new Box<Group>[] { new(group), new(group) });
        Lossy("Box<List<Int32>>", new[] { withList, withList });
        Lossy("Box<Unit>.Value", new Box<Unit>(Unit.Meter));
        Assert.Null(Json<Box<Group>[]>(lossyMember: "Box<Group>.Value").Encode([new(group), new(group)]).Difference);
    }

    [Fact]
    public void A_repeated_instance_is_readable_without_a_loader_only_if_nothing_else_differs()
    {
        var group = new Group();

        Assert.True(OnlyRepeats((group, group)));
        Assert.False(OnlyRepeats((group, group, new User { IsStaff = true })));
        Assert.False(OnlyRepeats((group, group, Unit.Meter)));
        Assert.False(OnlyRepeats((Unit.Meter, Unit.Meter)));

        static bool OnlyRepeats<T>(T value) => Json<T>().Encode(value).OnlyRepeatsInstance;
    }

    [Fact]
    public void Repeated_strings_records_empty_collections_and_preserved_references_are_shared()
    {
        List<int> none = [];
        var group = new Group();
        JsonSerializerOptions options = new(JsonSerializerOptions.Web) { ReferenceHandler = ReferenceHandler.Preserve };

        Shared((Euro, Euro, "a", "a", none, none));
        var groups = Shared([group, group], options.GetTypeInfo<List<Group>>());
        Assert.Same(groups[0], groups[1]);
    }

    [Fact]
    public void A_node_treats_case_as_it_did_when_it_was_loaded()
    {
        var words = Shared(new Box<JsonNode[]>([JsonNode.Parse("""[{"May":"Mai","may":"darf"}]""")!])).Value[0][0]!;
        var settings = Shared(JsonSerializer.Deserialize<JsonObject>("""{"a":1}""", JsonSerializerOptions.Web)!);

        Assert.Equal(("Mai", "darf", null), ((string?)words["May"], (string?)words["may"], words["MAY"]));
        Assert.NotNull(settings["A"]);
        Lossy("JsonNode", (settings, new JsonObject { ["secret"] = 1 }));
        Lossy("JsonNode", new() { ["secret"] = 1 }, JsonSerializerOptions.Web.GetTypeInfo<JsonObject>());
    }

    [Fact]
    public void A_parsed_node_is_compared_without_creating_its_children()
    {
        var text = $"[{string.Join(',', Enumerable.Repeat("""{"a":{"b":[1]}}""", 2000))}]";
        var (loaded, copy) = (JsonNode.Parse(text)!, JsonNode.Parse(text)!);
        var before = GC.GetAllocatedBytesForCurrentThread();

        Assert.True(JsonNodes.AreEqual(loaded, copy));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, text.Length * 20);
    }

    [Fact]
    public void A_parsed_node_is_not_shared_if_an_added_object_treats_case_differently()
    {
        var node = JsonNode.Parse("""{"a":[{"b":1}]}""")!;
        node["a"]![0]!["c"] = JsonNode.Parse("""{"d":1}""", new() { PropertyNameCaseInsensitive = true });

        Lossy("JsonNode", node);
    }

    [Fact]
    public void A_node_with_a_time_or_bytes_is_shared()
    {
        var at = new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.FromHours(1));

        var node = Shared(new JsonObject { ["at"] = at, ["key"] = JsonValue.Create<byte[]>([251, 239, 190]) });

        Assert.Equal((at, "++++"), ((DateTimeOffset)node["at"]!, (string?)node["key"]));
    }

    [Fact]
    public void Properties_match_in_any_case_beside_a_node_that_does_not()
    {
        var notes = Json<Box<JsonObject>>().Encode(new(new() { ["a"] = 1 })).Notes;

        var node = Json<Box<JsonObject>>().Parse("""{"VALUE":{"a":1}}"""u8.ToArray(), notes).Value;

        Assert.Equal((true, false), (node.ContainsKey("a"), node.ContainsKey("A")));
    }

    private sealed class Hidden<T>
    {
        private readonly T _state = Create!();

        public static Func<T>? Create { get; set; }

        public void Change(Action<T> change) => change(_state);
    }

    private sealed class Hashed(int id)
    {
        private int? _hashCode;

        public int Id { get; } = id;

        public Hashed WithHashCode(int hashCode) => new(Id) { _hashCode = hashCode };

        public override bool Equals(object? obj) => obj is Hashed other && other.Id == Id;

        public override int GetHashCode() => _hashCode ??= Id;
    }

    private sealed class Page : List<int>
    {
        public int Total { get; set; }
    }

    [JsonConverter(typeof(TagConverter))]
    private sealed record Tag(string Name)
    {
        public string? Note { get; init; }
    }

    private sealed class TagConverter : JsonConverter<Tag>
    {
        public override Tag Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
            new(reader.GetString()!);

        public override void Write(Utf8JsonWriter writer, Tag value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.Name);
    }

    private sealed class Journal(Group[] all) : INotifyPropertyChanged
    {
        private readonly Lock _gate = new();
        private readonly Lazy<Dictionary<string, Group>> _byName = new(() => all.ToDictionary(group => group.Name));
        private readonly FrozenSet<Group> _known = all.ToFrozenSet();
        private readonly Link? _last = all.Aggregate((Link?)null, (previous, group) => new(group, previous));

        public event PropertyChangedEventHandler? PropertyChanged;

        public Group[] All { get; } = all;

        public Group Find(string name)
        {
            PropertyChanged?.Invoke(this, new(name));
            lock (_gate)
                return _known.Contains(_byName.Value[name]) ? _byName.Value[name] : _last!.Group;
        }

        private sealed record Link(Group Group, Link? Previous);
    }

    private sealed class User
    {
        public string Name { get; set; } = "";

        [JsonIgnore]
        public bool IsStaff { get; set; }

        [JsonIgnore]
        public List<string>? Blocked { get; set; } = [];

        [JsonIgnore]
        public Group? Group { get; set; }

        public string Badge => IsStaff ? "staff" : "";
    }

    private sealed class Group
    {
        public string Name { get; set; } = "";

        [JsonIgnore]
        public List<User> Members { get; } = [];
    }

    private sealed class Unit(string symbol)
    {
        public static Unit Meter { get; } = new("m");

        public string Symbol { get; } = symbol;
    }
}
