using System.Text.Json;
using System.Text.Json.Serialization;
using AspireElection.Caching;

namespace AspireElection.Tests.Caching;

/// <summary>Values that travel between builds with different enums.</summary>
public sealed partial class CacheJsonTests
{
    private enum Role { Reader, Editor, Admin }

    private enum Inserted { Guest, Reader, Editor, Admin }

    private enum Appended { Reader, Editor, Admin, Guest }

    private enum Renamed { Reader, Author, Admin }

    private enum Removed { Reader, Admin }

    [Flags]
    private enum Access { Read = 1, Write = 2, All = 3 }

    [Flags]
    private enum MoreAccess { Read = 1, Write = 2, Delete = 4, All = 7 }

    [Flags]
    private enum OtherAccess { List = 1, Read = 2 }

    [Fact]
    public void A_number_that_has_another_name_in_this_build_is_rejected_wherever_it_is()
    {
        Misread<Role, Inserted>(Role.Editor);
        Misread<Inserted, Role>(Inserted.Admin);
        Misread<Role, Removed>(Role.Reader);
        Misread<Role, Renamed>(Role.Editor);
        Misread<Role[], Inserted[]>([]);
        Misread<Access, OtherAccess>(Access.All);
        Misread<Box<Role?>[], Box<Inserted?>[]>([new(null), new(Role.Reader)]);
        Misread<Dictionary<string, HashSet<Role>>, Dictionary<string, List<Inserted>>>(new() { ["a"] = [0] });
        Misread<Box<(int, Role)?>, Box<(int, Inserted)?>>(new((1, Role.Editor)));
        Misread<Memory<Role>, Memory<Inserted>>(new[] { Role.Editor });
        Misread<Box<Role>, Named<Inserted>>(new(Role.Editor));
        Misread<Wrapped<Role>, Wrapped<Inserted>>(new(new(Role.Editor)));
        Misread<Wrapped<List<Role?[]>>, Wrapped<List<Inserted?[]>>>(new(new([[Role.Editor]])));
        Misread<Wrapped<DayOfWeek[][]>, Wrapped<Role[][]>>(new(new([[DayOfWeek.Monday]])));

        static void Misread<TWriter, TReader>(TWriter value)
        {
            Shared(value);
            foreach (var writer in new[] { Json<TWriter>(), Json<TWriter>(allowLossy: true) })
            {
                var error = Assert.Throws<JsonException>(() => Send(value, writer, Json<TReader>()));
                Assert.Contains("has other members", error.Message);
            }
        }
    }

    [Fact]
    public void An_enum_is_used_if_its_numbers_have_kept_their_meaning()
    {
        Assert.Equal(Appended.Admin, Send(Role.Admin, Json<Role>(), Json<Appended>()));
        Assert.Equal((Role)3, Send(Appended.Guest, Json<Appended>(), Json<Role>()));
        Assert.Equal((MoreAccess)3, Send(Access.All, Json<Access>(), Json<MoreAccess>()));
        Assert.Equal((Access)7, Send(MoreAccess.All, Json<MoreAccess>(), Json<Access>()));
        Assert.Equal(1, Send(Role.Editor, Json<Role>(), Json<int>()));
    }

    [Fact]
    public void An_enum_that_is_written_by_name_or_by_code_may_be_renumbered()
    {
        var named = Send(new(Role.Editor), Json<Named<Role>>(), Json<Named<Inserted>>());
        var coded = Send(new(Role.Editor), Json<Coded<Role>>(), Json<Coded<Inserted>>());
        var keys = Send(new() { [Role.Editor] = 1 }, Json<Dictionary<Role, int>>(), Json<Dictionary<Inserted, int>>());

        Assert.All([named.Value, coded.Value, keys.Keys.Single()], role => Assert.Equal(Inserted.Editor, role));
    }

    [Fact]
    public void An_omitted_default_is_not_read_as_another_member_although_JSON_has_names()
    {
        Assert.Equal(Appended.Reader, Send(new(Role.Reader), Json<Sparse<Role>>(), Json<Sparse<Appended>>()).Value);
        Uncovered<Sparse<Role>, Sparse<Inserted>>("if it is Reader", new(Role.Reader));
    }

    [Fact]
    public void Enums_under_the_same_property_name_are_checked_separately()
    {
        Shared((new Named<Role>(Role.Editor), new Box<Inserted>(Inserted.Reader), new Box<Removed>(Removed.Admin)));
    }

    [Fact]
    public void A_generated_contract_has_its_enums_checked()
    {
        var writer = Json(GeneratedEnums.Default.BoxRole);

        Assert.Equal(Role.Editor, Send(new(Role.Editor), writer, writer).Value);
        Assert.Throws<JsonException>(() => Send(new(Role.Editor), writer, Json(GeneratedEnums.Default.BoxInserted)));
    }

    [Fact]
    public void Enums_stay_numbers_in_the_JSON_and_their_names_are_also_listed_for_the_previous_release()
    {
        var encoded = Json<Box<Role>>().Encode(new(Role.Editor));
        var version = new CacheVersion(7, 1) { Notes = encoded.Notes };

        Assert.Equal("""{"value":1}"""u8, encoded.Json.Span);
        Assert.EndsWith(":enums=value/CacheJsonTests.Role/0=Reader,1=Editor,2=Admin", version.ToString());
    }

    private static TReader Send<TWriter, TReader>(TWriter value, CacheJson<TWriter> writer, CacheJson<TReader> reader)
    {
        var encoded = writer.Encode(value);
        Assert.Null(encoded.Difference);
        var version = new CacheVersion(1, 1) { Notes = encoded.Notes };
        return reader.Parse(encoded.Json, CacheVersion.Parse(version.ToString()).Notes);
    }

    private sealed record Named<T>([property: JsonConverter(typeof(JsonStringEnumConverter))] T Value);

    private sealed record Sparse<T>(
        [property: JsonConverter(typeof(JsonStringEnumConverter))]
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        T Value);

    private sealed record Coded<T>([property: JsonConverter(typeof(EnumConverters))] T Value);

    private sealed record Wrapped<T>([property: JsonConverter(typeof(EnumConverters))] Box<T> Inner);

    private sealed class EnumConverters : JsonConverterFactory
    {
        public override bool CanConvert(Type type) => true;

        public override JsonConverter CreateConverter(Type type, JsonSerializerOptions options) =>
            (JsonConverter)Activator.CreateInstance(
                (type.IsEnum ? typeof(ByInitial<>) : typeof(Delegating<>)).MakeGenericType(type))!;
    }

    /// <summary>Writes a number that does not depend on the member's position.</summary>
    private sealed class ByInitial<T> : JsonConverter<T>
        where T : struct, Enum
    {
        public override T Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options)
        {
            var initial = reader.GetInt32();
            return Enum.GetValues<T>().Single(member => member.ToString()[0] == initial);
        }

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value.ToString()[0]);
    }

    private sealed class Delegating<T> : JsonConverter<T>
    {
        public override T? Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
            JsonSerializer.Deserialize<T>(ref reader);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value);
    }

    [JsonSerializable(typeof(Box<Role>))]
    [JsonSerializable(typeof(Box<Inserted>))]
    private sealed partial class GeneratedEnums : JsonSerializerContext;
}
