using System.Text.Json;
using System.Text.Json.Serialization;

namespace AspireElection.Tests.Caching;

/// <summary>Values with unions and closed hierarchies.</summary>
public sealed partial class CacheJsonTests
{
    [Fact]
    public void A_union_is_shared_with_its_case()
    {
        Either<Box<int>>?[] copy = Shared<Either<Box<int>>?[]>([new Box<int>(7), true, null]);
        var pets = Shared<Pet[]>([new Dog("Rex", "Husky"), new Cat("Tom", 9)]);

        Assert.Equal([new Box<int>(7), true, null], copy.Select(item => item?.Value));
        Assert.Equal([new Dog("Rex", "Husky"), new Cat("Tom", 9)], pets.Select(pet => pet.Value));
    }

    [Fact]
    public void A_union_is_not_shared_if_its_case_would_change()
    {
        Lossy<Either<Page>>("Page.Total", new Page { Total = 7 });
        Lossy<Unclassified>("Unclassified", new Cat("secret", 9));
    }

    [Fact]
    public void A_case_that_lacks_a_property_of_this_build_is_rejected()
    {
        var stray = new Stray("secret");
        Uncovered<Either<Stray>, Either<Cat>>("Cat.Lives", true);
        Uncovered<Either<Stray>?[], Either<Cat>?[]>("Cat.Lives", [true, null, stray]);
        Uncovered<Either<Stray[]>, Either<Cat[]>>("Cat.Lives", new[] { stray });
        Uncovered<Either<Either<Stray>[]>, Either<Either<Cat>[]>>("Cat.Lives", true);
        Uncovered<Stray, Either<Cat>>("of Either<Cat>", stray);
        Uncovered<Pet, Cat>("Cat.", new Dog("secret", "Husky"));
        Uncovered<Pet, Classified<Dog, Tabby>>("Tabby.Stripes", new Cat("secret", 9));
    }

    [Fact]
    public void A_union_is_read_by_one_whose_cases_have_other_names_and_fewer_members()
    {
        Assert.Equal(new Stray("Tom"), Send(new Cat("Tom", 9), Json<Either<Cat>>(), Json<Either<Stray>>()).Value);
        Assert.Equal(new Cat("Tom", 9), Send(new Cat("Tom", 9), Json<Pet>(), Json<Classified<Dog, Cat>>()).Value);
    }

    [Fact]
    public void A_renumbered_enum_in_a_case_is_rejected()
    {
        Misread<Either<Role>, Either<Inserted>>(Role.Editor);
        Misread<Either<Box<Role>>?[], Either<Box<Inserted>>?[]>([true, new Box<Role>(Role.Editor)]);

        static void Misread<TWriter, TReader>(TWriter value)
        {
            Shared(value);
            var error = Assert.Throws<JsonException>(() => Send(value, Json<TWriter>(), Json<TReader>()));
            Assert.Contains("has other members", error.Message);
        }
    }

    [Fact]
    public void A_deferred_sequence_that_throws_in_a_case_is_a_failed_load()
    {
        var rows = Enumerable.Range(0, 3).Select(id => id < 2 ? id : throw new JsonException("bad row"));
        var json = Json<(Employee, Either<Box<IEnumerable<int>>>)>();

        var error = Record.Exception(() => json.ThrowIfUnreadable((LoadTeam(), new Box<IEnumerable<int>>(rows))));

        Assert.Equal("bad row", error?.GetBaseException().Message);
    }

    [Fact]
    public void A_closed_hierarchy_is_shared_and_checked_if_it_has_discriminators()
    {
        Assert.Equal([new Parcel(2)], Shared<Shipment[]>([new Parcel(2)]));
        Uncovered<Earlier.Shipment, Shipment>("Parcel.Weight", new Earlier.Parcel());
    }

    private union Either<T>(bool, T);

    private union Unclassified(Dog, Cat);

    [JsonUnion(TypeClassifier = typeof(JsonUnionTypeStructuralClassifier))]
    private union Pet(Dog, Cat);

    [JsonUnion(TypeClassifier = typeof(JsonUnionTypeStructuralClassifier))]
    private union Classified<TFirst, TSecond>(TFirst, TSecond);

    private sealed record Stray(string Name);

    private sealed record Tabby(string Name, int Lives, int Stripes);

    private sealed record Dog(string Name, string Breed);

    private sealed record Cat(string Name, int Lives);

    [JsonPolymorphic(InferClosedTypePolymorphism = true)]
    private closed record Shipment;

    private sealed record Parcel(int Weight) : Shipment;

    private static class Earlier
    {
        [JsonPolymorphic(InferClosedTypePolymorphism = true)]
        public closed record Shipment;

        public sealed record Parcel : Shipment;
    }
}
