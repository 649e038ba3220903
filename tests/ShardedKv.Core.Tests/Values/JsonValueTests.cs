using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using ShardedKv.Core.Values;

namespace ShardedKv.Core.Tests.Values;

/// <summary>A value reads back as it was written, or is refused with the name of the member.</summary>
public sealed class JsonValueTests
{
    private static readonly KvJsonSerializer Default = new();

    [Fact]
    public void A_difference_deep_in_a_cycle_of_sets_is_found()
    {
        var difference = ValueComparison.FirstDifference(Ring(last: 1), Ring(last: 2), Strictness.All, areSame: null);

        Assert.EndsWith("[].Id", difference!.Path, StringComparison.Ordinal);
        Assert.Null(ValueComparison.FirstDifference(Ring(last: 1), Ring(last: 1), Strictness.All, areSame: null));

        static Entry Ring(int last)
        {
            var end = new Entry { Id = last };
            var first = Enumerable.Range(0, 50)
                .Aggregate(end, (next, _) => new() { Tag = new HashSet<Entry> { next } });
            end.Tag = first;
            return first;
        }
    }

    [Fact]
    public void A_declared_subclass_keeps_its_type_however_it_is_put_and_read()
    {
        var card = new Card(2, "x");

        Assert.Equal(card, Default.Deserialize<Payment>(Default.Serialize(card)));
        Assert.Equal(card, Default.Deserialize<Payment>(Default.Serialize<object>(card)));
        Assert.Equal(card, Default.Deserialize<Card>(Default.Serialize<Payment>(card)));
        Assert.Equal(card, Default.Deserialize<Payment>("""{"number":"x","amount":2,"$type":"Card"}"""u8.ToArray()));
    }

    [Fact]
    public void Text_is_stored_as_UTF8_with_only_the_escapes_of_JSON()
    {
        var value = new Box<string>("Köln <&'+> Привет 😀\u2028\"\\\n\0");

        var json = Encoding.UTF8.GetString(Default.Serialize(value).Span);

        Assert.Equal("{\"value\":\"Köln <&'+> Привет 😀\u2028\\\"\\\\\\n\\u0000\"}", json);
        Assert.Equal(value, Copy(value));
    }

    [Fact]
    public void What_would_not_come_back_is_refused_with_its_member_also_after_a_good_value_of_the_type()
    {
        Refuses(new Box<string>("a"), new("a\n\ud83d"), "Box<String>.Value differs: it has half of a surrogate pair");
        Refuses(new Box<char>('a'), new('\ud83d'), ">.Value");
        Refuses(new Dictionary<string, int>(), new() { ["\udc00"] = 1 }, "[].Key");
        Refuses(new Box<Animal[]>([new("a")]), new([new Dog("a", 1)]), "Value[] differs: its Dog would be read as");
        Refuses(new Animal("a"), new Dog("a", 1), "its Dog would be read as Animal");
        Refuses(new Box<Payment>(new Card(1, "x")), new(new Voucher(1)), "$.Value");
        Refuses(new Box<IFigure?>(null), new(new Figure(1)), "$.value");
        Refuses(new Box<object?>(null), new(5), "Value differs: its Int32 would be read as JsonElement");
        Refuses(new Box<List<int>>([]), new(new Basket { Owner = "Ann" }), "its Basket would be read as List<Int32>");
        Refuses(new Box<IList<int>>([]), new(new Basket { Owner = "Ann" }), "its Basket would be read as List<Int32>");
        Refuses(new Basket(), new() { Owner = "Ann" }, "Basket.Owner");
        Refuses(new Box<Stack<int>>(new([1])), new(new([1, 2])), "Value[]");
        Refuses(new Box<SortedSet<int>>([]), new(new([1, 2], Comparer<int>.Create((a, b) => b - a))), "Value[]");
        Refuses(new Box<BigInteger>(0), new(5), ">.Value");
        Refuses(new Box<StringBuilder?>(null), new(new("hello")), "Box<StringBuilder>.Value differs.");
        Refuses(new Box<Random?>(null), new(new(1)), "Box<Random>.Value differs.");
        Refuses(new Adult(30), new Adult(30) with { Age = 3 }, "could not be read again");
        Refuses(new Doubled(0), new(1), "Doubled.Number");
        Refuses(new Swapped(1, 1), new(1, 2), "Swapped.");
        Refuses(new LeftOut(), new() { IsOn = false }, "LeftOut.IsOn");
        Refuses(new Login(), new Login().With("secret"), "Login._password");
        Refuses(new Entity(), new() { Score = 1 }, "Entity.Score");
        Refuses(new Box<JsonElement>(JsonElement.Parse("1")), new(default), ">.Value cannot be written");
        Refuses(new Box<Box<ImmutableArray<int>>[]>([]), new([new(default)]), "Value[].Value cannot be written");
        Refuses(new Kennel([new("a")]), new([]), "Kennel.Guard cannot be written");
    }

    [Fact]
    public void Caches_ignored_members_and_other_harmless_differences_are_accepted()
    {
        var cached = new Cached("a") { Scratch = 5, Exempt = 6 };
        _ = (cached.Upper, cached.Length(), cached.GetHashCode(), cached.Repeat(3));
        var many = Enumerable.Range(0, 20_000).Select(number => new Entry { Id = number }).ToArray();

        Assert.Equal("a", Copy(cached).Text);
        Assert.Equal(1, Copy(new Service(TimeProvider.System) { Id = 1, Rest = [] }).Id);
        Assert.Equal(0, Copy(new Exempt { Hidden = 1 }).Hidden);
        Assert.Equal("a", Copy(new Kennel([new("a")])).Guard.Name);
        Assert.Equal(1, (int)Copy(new Box<JsonNode>(new JsonObject { ["a"] = 1 })).Value["a"]!);
        Assert.Equal(20_000, Copy(new ConcurrentDictionary<int, Entry>(many.ToDictionary(one => one.Id))).Count);
        Assert.Equal(20_000, Copy(many.ToImmutableHashSet()).Count);
    }

    [Theory]
    [InlineData(typeof(Box<IReadOnlyList<Animal>>), true), InlineData(typeof(Payment), true)]
    [InlineData(typeof((int, string)), true), InlineData(typeof(Box<Guid?>), true)]
    [InlineData(typeof(Dictionary<string, DayOfWeek[]>), true), InlineData(typeof(Dog), true)]
    [InlineData(typeof(Box<object>), false), InlineData(typeof(Adult), false), InlineData(typeof(Login), false)]
    [InlineData(typeof(Swapped), false), InlineData(typeof(Box<Doubled>), false)]
    public void Only_types_with_code_or_open_members_are_read_back_with_every_put(Type type, bool isPlain) =>
        Assert.Equal(isPlain, Default.Format.IsPlain(type));

    private static T Copy<T>(T value) => Default.Deserialize<T>(Default.Serialize(value));

    private static void Refuses<T>(T good, T bad, string expected)
    {
        Copy(good);

        var refusal = Assert.ThrowsAny<Exception>(() => Default.Serialize(bad));

        Assert.Contains(expected, refusal.Message, StringComparison.Ordinal);
    }

    private interface IFigure;

    private sealed record Figure(int Size) : IFigure;

    private sealed record Box<T>(T Value);

    [JsonDerivedType(typeof(Card))]
    private abstract record Payment(int Amount);

    private sealed record Card(int Amount, string Number) : Payment(Amount);

    private sealed record Voucher(int Amount) : Payment(Amount);

    private record Animal(string Name);

    private sealed record Dog(string Name, int Tricks) : Animal(Name);

    private sealed record Kennel(Animal[] Animals)
    {
        public Animal Guard => new Dog(Animals[0].Name, 1);
    }

    private sealed class Basket : List<int>
    {
        public string? Owner { get; set; }
    }

    private sealed record Adult(int Age)
    {
        public int Age { get; init; } = Age >= 18 ? Age : throw new ArgumentOutOfRangeException(nameof(Age));
    }

    private sealed class Doubled(int number)
    {
        public int Number { get; } = 2 * number;
    }

    private sealed class Swapped(int left, int right)
    {
        public int Left { get; } = right;

        public int Right { get; } = left;
    }

    private sealed class LeftOut
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public bool IsOn { get; set; } = true;
    }

    private sealed class Login
    {
        private string? _password;

        public Login With(string password)
        {
            _password = password;
            return this;
        }

        public bool Accepts(string password) => password == _password;
    }

    /// <summary>It equals every entity with its ID.</summary>
    private sealed class Entity
    {
        public int Id { get; set; }

        internal int Score { get; set; }

        public override bool Equals(object? other) => other is Entity entity && entity.Id == Id;

        public override int GetHashCode() => Id;
    }

    /// <summary>It is checked with every put, and sets order it by its identity.</summary>
    private sealed class Entry
    {
        public int Id { get; set; }

        public object? Tag { get; set; }
    }

    private sealed class Cached(string text)
    {
        private readonly Dictionary<int, string> _cache = [];
        private readonly Lock _lock = new();
        private int? _length;
        private int _hash;

        public string Text { get; } = text;

        public string Upper => field ??= Text.ToUpperInvariant();

        public long Now => DateTime.UtcNow.Ticks + Text.Length;

        [JsonIgnore]
        public int Scratch { get; set; }

        [KvUnchecked]
        internal int Exempt { get; set; }

        public int Length() => _length ??= Text.Length;

        public string Repeat(int times)
        {
            lock (_lock)
            {
                return _cache[times] = string.Concat(Enumerable.Repeat(Text, times));
            }
        }

        public override int GetHashCode() => _hash != 0 ? _hash : _hash = Text.GetHashCode(StringComparison.Ordinal);
    }

    private sealed class Service(TimeProvider? clock)
    {
        public readonly object Sync = new();

        public Service()
            : this(null)
        {
        }

        public int Id { get; set; }

        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Rest { get; set; }

        public DateTimeOffset? Now() => clock?.GetUtcNow();
    }

    [KvUnchecked]
    private sealed class Exempt
    {
        internal int Hidden { get; set; }
    }
}
