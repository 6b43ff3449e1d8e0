using System.Collections.Immutable;
using System.Data.Common;
using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace AspireElection.Tests.Caching;

public sealed partial class CacheJsonTests
{
    private static Comparer<int> Descending => Comparer<int>.Create((left, right) => right.CompareTo(left));

    [Fact]
    public void An_unwritable_value_is_served_as_loaded_and_its_type_is_named()
    {
        Lossy<Box<IPAddress?>[]>("IPAddress in Box<IPAddress>.Value", [new(null), new(IPAddress.Loopback)]);
        Lossy("Dictionary<Rate, Int32>", new Dictionary<Rate, int> { [Euro] = 1 });
        Lossy("Double", new Dictionary<string, double> { ["secret"] = double.NaN });
        Lossy("cycle through Employee in Employee.Manager", LoadTeam());
    }

    [Fact]
    public void The_body_of_an_unwritable_value_is_not_JSON()
    {
        var body = Json<Employee>().Encode(LoadTeam()).Json;

        Assert.ThrowsAny<JsonException>(() => JsonDocument.Parse(body));
    }

    [Fact]
    public void The_size_limit_and_an_unwritable_value_with_AllowLossyJson_are_errors()
    {
        var rows = Enumerable.Repeat(new string('a', 1024), 33 * 1024);

        Assert.Throws<InvalidOperationException>(() => Json<IEnumerable<string>>().Encode(rows));
        Assert.Throws<InvalidOperationException>(() => Json<Employee>(allowLossy: true).Encode(LoadTeam()));
    }

    [Fact]
    public void A_tree_and_an_index_that_a_constructor_built_are_kept()
    {
        var site = new Site([new("home", null), .. Enumerable.Range(0, 20).Select(id => new Article($"{id}", "home"))]);

        SharedAsLoaded(site, value => value.Roots[0].Children.Count);
        SharedAsLoaded(site, value => value.All.IndexOf(value.BySlug["7"]));
        SharedAsLoaded(site, value => value.All.Count(value.Leaves.Contains));
    }

    [Fact]
    public void Default_items_that_the_loader_changed_are_restored()
    {
        Action<List<string>>[] edits =
            [list => list.Clear(), list => list.Reverse(), list => list.Add("fr"), list => list[0] = "fr"];
        foreach (var edit in edits)
        {
            var tenant = new Tenant();
            edit(tenant.Languages);
            SharedAsLoaded(tenant, value => string.Join(',', value.Languages));
        }
    }

    [Fact]
    public void A_cycle_that_IgnoreCycles_cuts_is_shared()
    {
        JsonSerializerOptions options = new(JsonSerializerOptions.Web)
        {
            ReferenceHandler = ReferenceHandler.IgnoreCycles,
        };

        var team = Shared(LoadTeam(), options.GetTypeInfo<Employee>());

        Assert.Null(team.Reports.Single().Manager);
    }

    [Fact]
    public void A_comparer_from_a_delegate_is_shared_only_if_a_constructor_sets_it()
    {
        Lossy("comparer", new SortedList<int, int>(Descending) { [1] = 1, [2] = 2 });
        Lossy("comparer", new HashSet<int>(EqualityComparer<int>.Create((x, y) => x % 2 == y % 2, x => x % 2)) { 1 });
        SharedAsLoaded(new Tenant { Discounts = { [10] = 1, [50] = 5 } }, value => value.Discounts.Keys[0]);
    }

    [Fact]
    public void An_ignored_property_that_is_computed_on_first_use_is_shared()
    {
        var article = new Article("home", null);
        Assert.Equal("/home", article.Path);

        SharedAsLoaded(article, value => value.Path);
    }

    [Fact]
    public void A_sorted_index_with_a_comparer_keeps_its_links()
    {
        var site = new Site([new("home", null), new("news", "home")]);

        SharedAsLoaded(site, value => value.NewestFirst[0].Children.Count);
        SharedAsLoaded(site, value => value.NewestFirst.Keys.First());
    }

    [Fact]
    public void A_default_entry_that_the_loader_changed_is_restored() =>
        SharedAsLoaded(new Tenant { Quotas = { ["users"] = 9 } }, value => value.Quotas["users"]);

    [Fact]
    public void A_deferred_query_that_fails_is_a_failed_load()
    {
        var outage = new InvalidOperationException("The failure is transient.", new QueryException());
        var rows = Enumerable.Range(0, 3).Select(id => id < 2 ? id : throw outage);

        Assert.Same(outage, Record.Exception(() => Json<IEnumerable<int>>().Encode(rows)));
    }

    [Fact]
    public void A_deferred_sequence_that_throws_is_a_failed_load_at_any_depth()
    {
        var rows = Enumerable.Range(0, 3).Select(id => id < 2 ? id : throw new JsonException("bad row"));
        var deep = Enumerable.Range(0, 30).Aggregate((object)rows, (inner, _) => new Box<object>(inner));

        Fails(rows);
        Fails(new Dictionary<string, Box<IEnumerable<int>>[]> { ["a"] = [new([1]), new(rows)] });
        Fails(deep);
        Fails((IPAddress.Loopback, LoadTeam(), rows));
        Fails(new { Team = LoadTeam(), Rows = rows });
        Fails((LoadTeam(), new Batch(rows)));
        Fails((LoadTeam(), new Batch([]).WithLate(rows)));
        Fails(Tuple.Create(LoadTeam(), KeyValuePair.Create("a", rows)));

        static void Fails<T>(T value)
        {
            var error = Record.Exception(() => Json<T>().ThrowIfUnreadable(Json<T>().Encode(value).Served));
            Assert.Equal("bad row", error?.GetBaseException().Message);
        }
    }

    [Fact]
    public void The_check_of_an_unshared_value_calls_no_computed_property()
    {
        var batch = new Batch([1, 2]);

        Json<Batch[]>().ThrowIfUnreadable([batch]);

        Assert.Equal(0, batch.Computations);
    }

    [Fact]
    public void A_deferred_sequence_that_throws_only_once_is_a_failed_load()
    {
        var calls = 0;
        var rows = Enumerable.Range(0, 3).Select(id => ++calls == 2 ? throw new IOException() : id);

        Assert.Throws<IOException>(() => Json<IEnumerable<int>>().Encode(rows));
    }

    [Fact]
    public void A_throwing_getter_an_unassigned_array_and_an_endless_graph_stay_unshared()
    {
        Unshared(Enumerable.Range(0, 3).Select(_ => IPAddress.Loopback));
        Unshared(new Box<ImmutableArray<Employee>>(default));
        Unshared(new Box<IEnumerable<int>>(default(ImmutableArray<int>)));
        Unshared(LoadTeam());
        Unshared(new Amount(1));

        static void Unshared<T>(T value)
        {
            Assert.NotNull(Json<T>().Encode(value).Difference);
            Json<T>().ThrowIfUnreadable(value);
        }
    }

    private static void SharedAsLoaded<T>(T loaded, Func<T, object> read) =>
        Assert.Equal(read(loaded), read(Shared(loaded)));

    private static Employee LoadTeam()
    {
        var manager = new Employee();
        manager.Reports.Add(new() { Manager = manager });
        return manager;
    }

    private sealed class QueryException : DbException;

    private sealed class Amount(int cents)
    {
        public Amount Negated => new(-cents);
    }

    private sealed class Batch(IEnumerable<int> source)
    {
        private readonly IEnumerable<int> _items = source;
        private readonly Lazy<List<int>> _oldest = new();
        private List<int>? _sorted;
        private IEnumerable<int>? _late;

        public int Computations { get; private set; }

        public IEnumerable<int> Items => _items;

        public List<int> Related => [++Computations];

        public List<int> Sorted => _sorted ??= [++Computations];

        public List<int> Newest => field ??= [++Computations];

        public List<int> Oldest => [.. _oldest.Value, ++Computations];

        public IEnumerable<int>? Late => _late;

        public Batch WithLate(IEnumerable<int> late)
        {
            _late = late;
            return this;
        }
    }

    private sealed class Employee
    {
        public Employee? Manager { get; set; }

        public List<Employee> Reports { get; set; } = [];
    }

    private sealed class Tenant
    {
        public List<string> Languages { get; } = ["en", "de"];

        public SortedList<int, int> Discounts { get; } = new(Descending);

        public SortedDictionary<string, int> Quotas { get; } = new() { ["users"] = 5 };
    }

    private sealed record Article(string Slug, string? Parent)
    {
        [JsonIgnore]
        public List<Article> Children { get; } = [];

        [JsonIgnore]
        public string Path => field ??= $"/{Slug}";

        public bool IsLeaf => Children.Count == 0;
    }

    private sealed class Site
    {
        public Site(List<Article> all)
        {
            All = all;
            BySlug = all.ToDictionary(article => article.Slug);
            NewestFirst = new(all.Index().ToDictionary(), Descending);
            Roots = all.FindAll(article => article.Parent is null);
            foreach (var article in all.Except(Roots))
                BySlug[article.Parent!].Children.Add(article);

            Leaves = [.. all.Where(article => article.IsLeaf)];
        }

        public List<Article> All { get; }

        public List<Article> Roots { get; }

        public Dictionary<string, Article> BySlug { get; }

        public SortedDictionary<int, Article> NewestFirst { get; }

        public ImmutableHashSet<Article> Leaves { get; }
    }
}
