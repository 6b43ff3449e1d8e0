using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using AspireElection.Caching;

namespace AspireElection.Tests.Caching;

/// <summary>Values that travel between builds whose types have different members.</summary>
public sealed partial class CacheJsonTests
{
    [Fact]
    public void A_member_that_the_writer_lacks_is_rejected_wherever_it_is_and_whatever_the_value_holds()
    {
        Uncovered<Dictionary<string, Coded[]>, Dictionary<string, Rate[]>>("Rate.Price", new() { ["secret"] = [] });
        Uncovered<Box<Coded?>, Box<Rate?>>("Rate.Price", new(null));
        Uncovered<Memory<Coded>, IReadOnlyList<Rate>>("Rate.Price", default);
        Uncovered<Box<(int, int)?>, Box<(int, int, int)?>>("Item3", new((1, 2)));
        Uncovered<Tree<Coded>, Tree<Rate>>("Rate.Price", new([], null));
        Uncovered<Box<Coded>, Dictionary<string, Rate>>("the items of", new(new("secret")));
        Uncovered<Coded, Entity>("Entity.Id", new("secret"));
    }

    [Fact]
    public void A_reader_may_have_fewer_members_and_other_types_and_collections()
    {
        var tree = Send(new([new([], Euro)], null), Json<Tree<Rate>>(), Json<Tree<Coded>>());

        Assert.Equal(new Coded("secret"), tree.Children[0].Value);
        Assert.Equal([new("secret")], Send([Euro], Json<Rate[]>(), Json<List<Coded>>()));
        Assert.Equal(7m, Send(new(7), Json<Box<int>>(), Json<Box<decimal?>>()).Value);
        Assert.Equal(7, Send(new(7), Json<Box<int>>(), Json<Dictionary<string, int>>())["value"]);
        Assert.Equal(2, Send(Euro, Json<Rate>(), Json<JsonElement>()).GetProperty("price").GetInt32());
    }

    [Fact]
    public void A_reader_may_store_a_computed_member_and_compute_one_that_the_writer_lacks()
    {
        Assert.Equal(6, Send(new("secret"), Json<Computed>(), Json<Rate>()).Price);
        Assert.Equal(6, Send(new("secret"), Json<Coded>(), Json<Computed>()).Price);
    }

    [Fact]
    public void A_member_whose_type_has_changed_is_rejected_unless_its_JSON_fits()
    {
        Uncovered<Box<string?>, Box<Rate?>>("Rate.Code", new(null));
        Uncovered<Box<decimal>, Box<int>>("Box<Int32>", new(1.5m));
        Uncovered<Box<int?>, Box<int>>("Box<Int32>", new(null));
    }

    [Fact]
    public void JSON_without_declared_members_covers_no_member()
    {
        Uncovered<JsonElement, Coded>("Coded.Code", JsonElement.Parse("""{"code":"secret"}"""));
        Uncovered<Dictionary<string, string>, Coded>("Coded.Code", new() { ["code"] = "secret" });
    }

    [Fact]
    public void Names_are_compared_as_the_reader_matches_them()
    {
        var snakeCase = ContractOf<Priced>(new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower });

        Assert.Equal(Euro, Send(Euro, Json(Generated.Default.Rate), Json<Rate>()));
        Uncovered<Rate, Rate>("Rate.Code", Euro, reader: Generated.Default.Rate);
        Uncovered<Priced, Priced>("Priced.NetPrice", new(2), snakeCase);
    }

    [Fact]
    public void A_member_that_the_writer_never_writes_is_rejected()
    {
        var withoutComputed = ContractOf<Computed>(new() { IgnoreReadOnlyProperties = true });

        Uncovered<Hiding, Rate>("Rate.Price", new("secret", 0));
        Uncovered<Computed, Rate>("Rate.Price", new("secret"), withoutComputed);
    }

    [Fact]
    public void An_omitted_value_is_used_only_if_the_reader_restores_it()
    {
        Assert.Null(Send(new(null), Json<Omitting<string?>>(), Json<Box<string?>>()).Value);
        Assert.Equal(0, Send(new(0), Json<Omitting<int>>(), Json<Box<int>>()).Value);
        Assert.Equal(0, Send(new(0), Json<Box<int>>(), Json<Initialized>()).Value);
        Assert.Equal(3, Shared(new Initialized { Value = 3 }).Value);

        Uncovered<Omitting<int>, Initialized>("Initialized.Value", new(0));
        Uncovered<Omitting<int>, Optional>("Optional.Value", new(0));
        Uncovered<Omitting<int?>, Box<int>>("Box<Int32>.Value", new(null));
        Uncovered<Omitting<int>, Box<int?>>(".Value", new(0));
    }

    [Fact]
    public void Derived_types_are_compared_by_their_discriminators()
    {
        Assert.Equal(new Disc(2), Send(new Circle(2), Json<Shape>(), Json<Figure>()));
        Assert.Equal(new Tagged("circle"), Send(new Circle(2), Json<Shape>(), Json<Tagged>()));

        Uncovered<Figure, Circle>("Circle.Radius", new Disc(2));
        Uncovered<Circle, Figure>("the subtypes of Figure", new(2));
    }

    [Fact]
    public void A_type_that_nests_itself_endlessly_behind_a_converter_is_described() =>
        Assert.Equal(Role.Editor, Shared(new Endless<int>(Role.Editor)).Role);

    [Fact]
    public void A_description_does_not_depend_on_the_value()
    {
        var json = Json<Box<Role>[]>();

        Assert.Same(json.Encode([]).Notes.Contract, json.Encode([new(Role.Admin)]).Notes.Contract);
    }

    [Theory]
    [InlineData("not Base64")]
    [InlineData("W10=")]
    [InlineData("bnVsbA==")]
    public void A_damaged_description_is_rejected(string description) => Assert.Throws<JsonException>(
        () => Json<int>().Parse("7"u8.ToArray(), JsonNotes.None with { Contract = description }));

    [Fact]
    public void A_node_keeps_its_case_with_AllowLossyJson_and_from_a_generated_contract()
    {
        var sensitive = new JsonObject { ["a"] = 1 };
        var insensitive = new JsonObject(new JsonNodeOptions { PropertyNameCaseInsensitive = true }) { ["a"] = 1 };
        var lossy = Json<JsonObject>(allowLossy: true);

        Assert.False(Send(sensitive, lossy, lossy).ContainsKey("A"));
        Assert.True(Send(insensitive, lossy, lossy).ContainsKey("A"));
        Assert.False(Send(sensitive, Json(GeneratedNodes.Default.JsonObject), lossy).ContainsKey("A"));
    }

    private static JsonTypeInfo<T> ContractOf<T>(JsonSerializerOptions options)
    {
        options.MakeReadOnly(populateMissingResolver: true);
        return options.GetTypeInfo<T>();
    }

    private sealed record Tree<T>(Tree<T>[] Children, T? Value);

    private sealed record Priced(decimal NetPrice);

    private sealed record Computed(string Code)
    {
        public decimal Price => Code.Length;
    }

    private sealed record Hiding(
        string Code, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)] decimal Price);

    private sealed record Omitting<T>(
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] T Value);

    private sealed record Optional(int Value = 7);

    private sealed class Initialized
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public int Value { get; set; } = 7;
    }

    [JsonDerivedType(typeof(Disc), "circle")]
    [JsonDerivedType(typeof(Square), "square")]
    private abstract record Figure;

    private sealed record Disc(int Radius) : Figure;

    private sealed record Square(int Side) : Figure;

    private sealed record Tagged([property: JsonPropertyName("$type")] string Kind);

    [JsonConverter(typeof(EndlessConverter))]
    private sealed record Endless<T>(Role Role, Endless<List<T>>? Next = null);

    private sealed class EndlessConverter : JsonConverter<Endless<int>>
    {
        public override Endless<int> Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
            new((Role)reader.GetInt32());

        public override void Write(Utf8JsonWriter writer, Endless<int> value, JsonSerializerOptions options) =>
            writer.WriteNumberValue((int)value.Role);
    }

    [JsonSerializable(typeof(JsonObject))]
    private sealed partial class GeneratedNodes : JsonSerializerContext;
}
