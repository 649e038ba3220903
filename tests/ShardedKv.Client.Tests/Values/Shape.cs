using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using ShardedKv.Persistence;

namespace ShardedKv.Client.Tests.Values;

/// <param name="IsSound">Whether the store's JSON has to take it. Without this, refusing everything would pass.</param>
internal sealed record Sample<T>(T Value, bool IsSound = true);

internal interface IShapeTest
{
    Task RunAsync<T>(Shape<T> shape);
}

/// <summary>A random type, made of the parts that C# programs have.</summary>
internal abstract class Shape
{
    private static readonly string?[] Texts =
        [null, "", "book", "Köln \"<b>\" \\ \n", "Привет 😀", "2020-01-02T03:04:05+02:00"];

    private static readonly string[] Documents = ["1.50", "\"ä\"", "[1,{\"a\":null}]", "{\"$\":\"I1\",\"b\":[true]}"];

    public static Shape Next(Random random)
    {
        var shape = Leaf(random);
        for (var depth = random.Next(3); depth > 0; depth--)
        {
            shape = random.Next(2) == 0 ? shape.InCollection(random) : shape.InObject(random);
        }

        return shape.InObject(random);
    }

    public abstract Task RunAsync(IShapeTest test);

    public abstract void AddTo(KvEventTypes types);

    protected abstract Shape InObject(Random random);

    protected abstract Shape InCollection(Random random);

    private static Shape Leaf(Random seed) => seed.Next(11) switch
    {
        0 => Of(random => random.Next(-1, 3)),
        1 => Of(random => random.Next(3) == 0 ? (long?)null : random.NextInt64()),
        2 => Of(random => random.Next(2) == 0),
        3 => Of(random => Pick(random, 0.1, double.NaN, -0.5e300)),
        4 => Of(random => (DayOfWeek)random.Next(8)),
        5 => new Shape<DateTimeOffset>(
            random => new(new(2020, 1, 2, 3, 4, 5, TimeSpan.FromHours(random.Next(3)))), time => $"{time:O}"),
        6 => new Shape<string?>(
            random => random.Next(8) == 0 ? new("half \ud83d", false) : new(Pick(random, Texts)),
            text => $"'{text ?? "-"}'"),
        7 => new Shape<JsonElement>(random => new(Element(random)), TextOf),
        8 => new Shape<object?>(
            random => Pick<Sample<object?>>(
                random, new(null), new(Element(random)), new(5, false), new((short)5, false), new("a", false),
                new(new Card(1, "x"), false)),
            value => $"{value?.GetType().Name} {(value is JsonElement element ? TextOf(element) : value)}"),
        9 => new Shape<Payment>(
            random => Pick<Sample<Payment>>(
                random, new(new(1)), new(new Card(2, "x")), new(new GoldCard(3, "y", 4)), new(new Cash(5, 6)),
                new(new Transfer(7, "REF"), false)),
            payment => $"{payment}"),
        _ => new Shape<IFigure?>(
            random => Pick<Sample<IFigure?>>(random, new(null), new(new Circle(2)), new(new Square(3), false)),
            figure => $"{figure}"),
    };

    private static Shape<T> Of<T>(Func<Random, T> next) => new(random => new(next(random)), value => $"{value}");

    private static T Pick<T>(Random random, params T[] choices) => choices[random.Next(choices.Length)];

    private static JsonElement Element(Random random) => JsonElement.Parse(Pick(random, Documents));

    private static string TextOf(JsonElement element) =>
        element.ValueKind == JsonValueKind.Undefined ? "undefined" : JsonSerializer.Serialize(element);
}

/// <param name="describe">Writes out all that a value holds, without the help of the store's own comparison.</param>
internal sealed class Shape<T>(Func<Random, Sample<T>> next, Func<T, string> describe) : Shape
{
    public Sample<T> Next(Random random, out string description)
    {
        var sample = next(random);
        description = Describe(sample.Value);
        return sample;
    }

    public string Describe(T value) => describe(value);

    public override Task RunAsync(IShapeTest test) => test.RunAsync(this);

    public override void AddTo(KvEventTypes types) => types.Add<T>($"type-{typeof(T).TypeHandle.Value}");

    protected override Shape InObject(Random random) => random.Next(14) switch
    {
        0 => Around(value => new Positional<T>(value), box => box.Value),
        1 => Around(value => new WithInit<T> { Value = value }, box => box.Value),
        2 => Around(value => new WithPrivateSetter<T>().Holding(value), box => box.Value),
        3 => Around(value => new WithField<T> { Value = value }, box => box.Value),
        4 => Around(value => new WithConstructor<T>(value), box => box.Value),
        5 => Around(value => new WithOtherParameter<T>(value), box => box.Value),
        6 => Around(value => new Derived<T>().Holding(value), box => box.Value),
        7 => Around(value => new InStruct<T>(value), box => box.Value),
        8 => Around(value => (value, 1), tuple => tuple.value),
        9 => Around(value => new WithOwnList<T> { Items = { value } }, box => box.Items.Single()),
        10 => Around(value => new WithView<T>().Holding(value), box => box.Items.Single()),
        11 => Around(value => new WithCache<T>(value) is { Text: not null } box ? box : null!, box => box.Value),
        12 => Around(value => new WithSecret<T>().Holding(value), box => box.Reveal(), isSound: false),
        _ => Around(value => new WithoutConstructor<T>(value), box => box.Value, isSound: false),
    };

    protected override Shape InCollection(Random random) => random.Next(8) switch
    {
        0 => Many<T[]>(items => items, items => items),
        1 => Many<List<T>>(items => [.. items], items => items),
        2 => Many<IReadOnlyList<T>>(items => items is [var only] ? [only] : [.. items], items => items),
        3 => Many<IEnumerable<T>>(items => items.Select(item => item), items => items),
        4 => Many<ImmutableArray<T>>(items => [.. items], items => items),
        5 => Many(items => new Stack<T>(items), items => items, isSound: false),
        6 => Many(items => new Queue<T>(items), items => items),
        _ => Many<IReadOnlyDictionary<string, T>>(
            items => items.Index().ToDictionary(item => $"Key {item.Index}", item => item.Item),
            items => items.OrderBy(item => item.Key, StringComparer.Ordinal).Select(item => item.Value)),
    };

    private Shape<TOuter> Around<TOuter>(Func<T, TOuter> wrap, Func<TOuter, T> unwrap, bool isSound = true) => new(
        random => next(random) is var inner ? new(wrap(inner.Value), isSound && inner.IsSound) : null!,
        outer => outer is null ? "null" : $"{outer.GetType().Name}({describe(unwrap(outer))})");

    private Shape<TMany> Many<TMany>(
        Func<T[], TMany> wrap, Func<TMany, IEnumerable<T>> unwrap, bool isSound = true) => new(
        random =>
        {
            // The first is left out. It lets an empty collection of a type that cannot be read be refused.
            var items = Enumerable.Range(0, random.Next(1, 5)).Select(_ => next(random)).ToArray();
            return new(wrap([.. items.Skip(1).Select(item => item.Value)]), isSound && items.All(item => item.IsSound));
        },
        many => many is null ? "null" : $"[{string.Join(", ", unwrap(many).Select(describe))}]");
}

[JsonDerivedType(typeof(Card), "card"), JsonDerivedType(typeof(Cash))]
internal record Payment(int Amount);

[JsonDerivedType(typeof(GoldCard), "gold")]
internal record Card(int Amount, string Number) : Payment(Amount);

internal sealed record GoldCard(int Amount, string Number, int Points) : Card(Amount, Number);

internal sealed record Cash(int Amount, int Change) : Payment(Amount);

internal sealed record Transfer(int Amount, string Reference) : Payment(Amount);

[JsonDerivedType(typeof(Circle), "circle")]
internal interface IFigure;

internal sealed record Circle(int Radius) : IFigure;

internal sealed record Square(int Side) : IFigure;

internal sealed record Positional<T>(T Value);

internal sealed class WithInit<T>
{
    public required T Value { get; init; }
}

internal class WithPrivateSetter<T>
{
    public T Value { get; private set; } = default!;

    public WithPrivateSetter<T> Holding(T value)
    {
        Value = value;
        return this;
    }
}

internal sealed class Derived<T> : WithPrivateSetter<T>
{
    public new Derived<T> Holding(T value) => (Derived<T>)base.Holding(value);
}

internal sealed class WithField<T>
{
    public T Value = default!;
}

internal sealed class WithConstructor<T>(T value)
{
    public T Value { get; } = value;
}

internal sealed class WithOtherParameter<T>
{
    public WithOtherParameter(T content) => Value = content;

    private WithOtherParameter() => Value = default!;

    public T Value { get; }
}

internal sealed class WithoutConstructor<T>(T content)
{
    public T Value { get; } = content;
}

internal readonly struct InStruct<T>(T value)
{
    public T Value { get; } = value;
}

internal sealed class WithOwnList<T>
{
    public List<T> Items { get; } = [];
}

internal sealed class WithView<T>
{
    private readonly List<T> _items = [];

    public System.Collections.ObjectModel.ReadOnlyCollection<T> Items => _items.AsReadOnly();

    public WithView<T> Holding(T value)
    {
        _items.Add(value);
        return this;
    }
}

internal sealed record WithCache<T>(T Value)
{
    private string? _text;

    internal string Text => _text ??= $"{Value is null}";
}

internal sealed class WithSecret<T>
{
    private T _secret = default!;

    public WithSecret<T> Holding(T value)
    {
        _secret = value;
        return this;
    }

    public T Reveal() => _secret;
}
