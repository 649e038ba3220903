using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ShardedKv.Core.Tests.Values;

/// <summary>Which members without a public setter get their stored values, and which the class decides itself.
/// </summary>
public sealed partial class RestoredMemberTests
{
    private static readonly KvJsonSerializer Default = new();

    [Theory, InlineData("default"), InlineData("options"), InlineData("context")]
    public void Members_without_a_public_setter_are_read_from_what_earlier_releases_stored(string name)
    {
        var stored = """{"balance":30,"lines":["a","b"],"notes":["n"],"tags":["Red"],"count":2}"""u8.ToArray();
        KvJsonSerializer serializer = name switch
        {
            "options" => new(new JsonSerializerOptions(JsonSerializerDefaults.Web)),
            "context" => new(Context.Default),
            _ => new(),
        };

        var account = serializer.Deserialize<Account>(stored);

        Assert.Equal((30, "a b", "n"), (account.Balance, string.Join(' ', account.Lines), account.Notes.Single()));
        Assert.Contains("RED", account.Tags);
        Assert.Equal(stored, serializer.Serialize(account).ToArray());
        Assert.True(Default.Format.IsPlain(typeof(Account)));
    }

    [Fact]
    public void A_set_that_a_context_cannot_restore_is_refused_also_after_an_empty_one()
    {
        var serializer = new KvJsonSerializer(Context.Default);
        serializer.Serialize(new Tagged());

        Assert.Throws<NotSupportedException>(() => serializer.Serialize(new Tagged().With(1)));
        Assert.Equal([1], Default.Deserialize<Tagged>(Default.Serialize(new Tagged().With(1))).Tags);
    }

    [Fact]
    public void What_earlier_releases_could_read_stays_readable()
    {
        var read = Read<Awkward>("""{"id":7,"figure":{"size":1},"email":null,"tags":null,"names":["a"]}""");
        Assert.Equal(["all"], Read<Awkward>("""{"choices":["all"],"code":null}""").Choices);

        read.AddTag("t");
        Assert.Equal((7, null, "t"), (read.Id, read.Email, read.Tags!.Single()));
    }

    [Fact]
    public void A_property_that_computes_from_a_field_does_not_overwrite_it()
    {
        var read = Read<Priced>("""{"net":100,"price":120,"label":"of 100"}""");

        Assert.Equal((100, 120, false), (read.Net, read.Price, read.HasLabel()));
    }

    [Fact]
    public void Constants_and_results_of_the_arguments_are_computed_anew_and_everything_else_comes_back()
    {
        var id = Guid.NewGuid();

        var read = Read<Row>($$"""
            {"count":5,"price":10,"total":10,"limit":1,"firstPrice":7,"id":"{{id}}","until":"2020-01-01T00:00:00Z"}
            """);

        Assert.Equal((50, 99, 7, id, 2020), (read.Total, read.Limit, read.FirstPrice, read.Id, read.Until.Year));
        Assert.Contains(
            "Row.Total differs",
            Assert.Throws<NotSupportedException>(() => Default.Serialize(read with { Count = 6 })).Message);
    }

    [Fact]
    public void A_result_is_computed_anew_whatever_code_computes_it()
    {
        var read = Read<Invoice>("""{"count":5,"lines":[1,2],"text":"old","doubled":0,"sum":0,"due":{"size":0}}""");

        Assert.Equal(("5 items", 10, 3, new Figure(5)), (read.Text, read.Doubled, read.Sum, read.Due));
    }

    [Fact]
    public void A_guarded_getter_gets_its_value_back_and_a_fixed_instance_is_not_copied()
    {
        Assert.Equal(7, Default.Deserialize<Result>(Default.Serialize(Result.Of(7))).Value);
        Assert.Throws<NotSupportedException>(() => Default.Serialize(Color.Red));
    }

    [Fact]
    public void A_class_needs_no_public_constructor_if_one_takes_all_of_its_fields()
    {
        Assert.Equal(Email.Of("a@b"), Default.Deserialize<Email>(Default.Serialize(Email.Of("a@b"))));
        Assert.Equal(["x"], Default.Deserialize<Copying>(Default.Serialize(new Copying(["x"]))).Lines);
        Assert.Contains(
            "give it a constructor without parameters",
            Assert.Throws<NotSupportedException>(() => Default.Serialize(WithLock.Of(1))).Message);
    }

    private static T Read<T>(string json) => Default.Deserialize<T>(Encoding.UTF8.GetBytes(json));

    [JsonSerializable(typeof(Account)), JsonSerializable(typeof(Tagged))]
    private sealed partial class Context : JsonSerializerContext;

    private sealed class Account
    {
        private readonly List<string> _entries = [];

        public int Balance { get; private set; }

        public List<string> Lines { get; } = ["first"];

        public IReadOnlyList<string> Notes => _entries;

        public HashSet<string> Tags { get; } = new(StringComparer.OrdinalIgnoreCase);

        public int Count => Lines.Count;
    }

    private sealed class Tagged
    {
        private readonly HashSet<int> _tags = [];

        public IReadOnlyCollection<int> Tags => _tags;

        public Tagged With(int tag)
        {
            _tags.Add(tag);
            return this;
        }
    }

    private interface IFigure;

    private sealed record Figure(int Size) : IFigure;

    private sealed class Awkward
    {
        private readonly List<string> _tags = [];
        private readonly List<string> _choices = [];
        private readonly List<Figure> _names = [];

        public int Id { get; private set; }

        public IFigure Figure { get; } = new Figure(1);

        public string? Email { get; private set => field = value ?? throw new ArgumentNullException(nameof(value)); }

        public List<string>? Tags => _tags.Count == 0 ? null : _tags;

        public IEnumerable<string> Names => _names.Select(figure => $"{figure}");

        public IEnumerable<string> Choices => _choices.Prepend("all");

        public string? Code { get => field?.ToUpperInvariant(); private set => field = value!.Trim(); }

        public void AddTag(string tag) => _tags.Add(tag);
    }

    private sealed class Priced(int net)
    {
        private readonly int _price = net;
        private string? _label;

        public int Price => _price * 6 / 5;

        public int Net => _price;

        public string Label => _label ?? $"of {Net}";

        public bool HasLabel() => _label is not null;

        public void Call(string label) => _label = label;
    }

    private sealed record Row(int Count, int Price)
    {
        public int Total { get; } = Count * Price;

        public int Limit { get; } = 99;

        public int FirstPrice { get; } = Price;

        public Guid Id { get; } = Guid.NewGuid();

        public DateTime Until { get; } = DateTime.UtcNow.AddDays(Count);
    }

    private sealed class Invoice
    {
        public Invoice(int count, int[] lines)
        {
            ArgumentOutOfRangeException.ThrowIfNegative(count);
            (Count, Lines) = (count, lines);
            Text = $"{Count} items";
            Doubled = Twice(count);
            Sum = lines.Sum(line => line);
            Due = new(count);
        }

        public int Count { get; }

        public int[] Lines { get; }

        public string Text { get; }

        public int Doubled { get; }

        public int Sum { get; }

        public Figure Due { get; }

        private static int Twice(int number) => 2 * number;
    }

    private sealed class Result
    {
        private readonly int _value;

        private Result(bool isOk, int value) => (IsOk, _value) = (isOk, value);

        public bool IsOk { get; }

        public int Value => IsOk ? _value : throw new InvalidOperationException("It has failed.");

        public static Result Of(int value) => new(true, value);
    }

    private sealed class Color
    {
        public static readonly Color Red = new("red");

        private Color(string name) => Name = name;

        public string Name { get; }
    }

    private sealed record Email
    {
        private Email(string text) => Text = text;

        public string Text { get; }

        public static Email Of(string text) => new(text);
    }

    private sealed class Copying(IEnumerable<string> lines)
    {
        public IReadOnlyList<string> Lines { get; } = [.. lines];
    }

    private sealed class WithLock
    {
        private WithLock(int number) => Number = number;

        public int Number { get; }

        internal Lock Gate { get; } = new();

        public static WithLock Of(int number) => new(number);
    }
}
