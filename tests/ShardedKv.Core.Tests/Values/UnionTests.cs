using System.Text;
using System.Text.Json.Serialization;

namespace ShardedKv.Core.Tests.Values;

/// <summary>Unions and closed class hierarchies follow the same rules as other values.</summary>
public sealed class UnionTests
{
    private static readonly KvJsonSerializer Default = new();

    [Fact]
    public void A_union_comes_back_with_its_case()
    {
        Assert.Equal(new Cat("a"), Copy<Pet>(new Cat("a")).Value);
        Assert.Equal(new Dog(2), Copy<Pet>(new Dog(2)).Value);
        Assert.Equal(true, Copy<Answer>(true).Value);
        Assert.Null(Copy<Answer>(default).Value);
        Assert.Equal(new Cat("a"), Copy(new Reply(new Cat("a"))).Pet.Value);
    }

    [Fact]
    public void A_union_comes_back_in_a_property_without_a_setter()
    {
        var home = new Home();
        home.Adopt(new Dog(2));

        var copy = Copy(home);

        Assert.Equal(new Dog(2), copy.Newest.Value);
        Assert.Equal(new Dog(2), Assert.Single(copy.All).Value);
    }

    [Fact]
    public void A_union_whose_cases_cannot_be_told_apart_is_refused_also_after_a_good_value()
    {
        Assert.Equal(true, Copy<Vague>(true).Value);

        var refusal = Assert.ThrowsAny<Exception>(() => Default.Serialize<Vague>(new Cat("a")));

        Assert.Contains("classifier", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_closed_class_keeps_its_subclass_if_it_asks_for_that_and_is_refused_otherwise()
    {
        Assert.Equal(new Circle(1), Copy<Shape>(new Circle(1)));
        Assert.Equal(new Circle(1), Default.Deserialize<Shape>(Default.Serialize(new Circle(1))));
        Assert.Equal(new Circle(1), Default.Deserialize<Circle>(Default.Serialize<Shape>(new Circle(1))));
        Assert.ThrowsAny<Exception>(() => Default.Serialize<Tool>(new Saw(1)));
    }

    [Theory]
    [InlineData("""{"pet":{"name":"b"}}""", """{"pet":{"name":"b","color":"red"}}""")]
    [InlineData("""{"pet":{"age":2}}""", """{"pet":{"age":2}}""")]
    public void An_update_keeps_unknown_properties_as_long_as_the_case_stays(string written, string expected)
    {
        var stored = """{"pet":{"name":"a","color":"red"}}"""u8.ToArray();

        var merged = Default.Format.KeepUnknown(typeof(Reply), stored, Encoding.UTF8.GetBytes(written));

        Assert.Equal(expected, Encoding.UTF8.GetString(merged.Span));
    }

    private static T Copy<T>(T value) => Default.Deserialize<T>(Default.Serialize(value));

    private sealed record Cat(string Name);

    private sealed record Dog(int Age);

    [JsonUnion(TypeClassifier = typeof(JsonUnionTypeStructuralClassifier))]
    private union Pet(Cat, Dog);

    private union Answer(Cat, bool);

    private union Vague(Cat, Dog, bool);

    private sealed record Reply(Pet Pet);

    private sealed class Home
    {
        private readonly List<Pet> _all = [];

        public Pet Newest { get; private set; }

        public IReadOnlyList<Pet> All => _all;

        public void Adopt(Pet pet) => _all.Add(Newest = pet);
    }

    [JsonPolymorphic(InferClosedTypePolymorphism = true)]
    private closed record Shape;

    private sealed record Circle(int Radius) : Shape;

    private closed record Tool;

    private sealed record Saw(int Teeth) : Tool;
}
