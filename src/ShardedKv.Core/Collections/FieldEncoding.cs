using System.Buffers.Binary;
using System.Globalization;
using System.Numerics;
using System.Runtime.CompilerServices;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>Encodes the fields of indexes so that their bytes sort as they do, and none is a prefix of another. This is
/// part of the stored format.</summary>
internal static class FieldEncoding
{
    public const int BytesMax = 1_024;

    public const int DecimalScaleMax = 28;
    public const int DecimalBytes = 24;
    public const int IntegerBytes = 9;

    /// <summary>Stands for a null in a tuple. Only a Guid can begin with 0xFF, and no valid one has seven of them, so
    /// null comes last.</summary>
    public static ReadOnlySpan<byte> NullItem =>
        [0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFC];

    /// <summary>The field of a value that has no other in an index.</summary>
    public static ReadOnlySpan<byte> NoField =>
        [0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFD];

    /// <summary>A name that types share if their encodings are the same.</summary>
    /// <exception cref="ArgumentException">The type cannot be indexed.</exception>
    public static string KindOf(Type type) => Type.GetTypeCode(type) switch
    {
        _ when Nullable.GetUnderlyingType(type) is { } inner => KindOf(inner),
        TypeCode.String => "text",
        TypeCode.Boolean or (>= TypeCode.SByte and <= TypeCode.UInt64) => "integer",
        TypeCode.Single or TypeCode.Double => "real",
        TypeCode.Decimal => "decimal",
        _ when type == typeof(DateTime) || type == typeof(DateTimeOffset) => "time",
        _ when type == typeof(TimeSpan) || type == typeof(TimeOnly) => "duration",
        _ when type == typeof(DateOnly) => "date",
        _ when type == typeof(Guid) => "guid",
        _ when type.IsGenericType && type.IsAssignableTo(typeof(ITuple)) =>
            $"({string.Join(',', type.GenericTypeArguments.Select(KindOf))})",
        _ => throw new ArgumentException(
            $"A field of the type {type.Name} cannot be indexed. Use a string, a number, an enum, a bool, a Guid, a "
            + "date, a time, or a tuple of these."),
    };

    /// <summary>Whether a field of the type, or an item of its tuple, can be null.</summary>
    public static bool MayBeNull(Type type) =>
        !type.IsValueType || Nullable.GetUnderlyingType(type) is not null || HasNullItems(type);

    /// <summary>Whether the type is a tuple with an item that can be null.</summary>
    public static bool HasNullItems(Type type) =>
        Array.Exists((Nullable.GetUnderlyingType(type) ?? type).GenericTypeArguments, MayBeNull);

    /// <summary>Whether a field is null, or a tuple with a null in it.</summary>
    public static bool HasNull(object? field) => field is null
        || (field is ITuple tuple && Enumerable.Range(0, tuple.Length).Any(place => HasNull(tuple[place])));

    /// <summary>Whether a time could be equal to another in .NET, which compares what the clock shows, and yet be
    /// another instant.</summary>
    public static bool IsAmbiguous(DateTime time, TimeZoneInfo local) =>
        time.Kind == DateTimeKind.Local && (local.BaseUtcOffset != TimeSpan.Zero || local.SupportsDaylightSavingTime);

    /// <exception cref="NotSupportedException">An index cannot have this field. The message says why.</exception>
    public static byte[] Encode(object? field) => field switch
    {
        null => [.. NullItem],
        string text => OfText(text),
        float number => OfReal(number),
        double number => OfReal(number),
        decimal number => OfDecimal(number),
        DateTime time when IsAmbiguous(time, TimeZoneInfo.Local) => throw new NotSupportedException(
            "a DateTime in local time, which .NET compares without its time zone. Call ToUniversalTime() in the "
            + "index's function and in its queries, which keeps the stored entries. A DateTimeOffset needs no "
            + "such call."),
        DateTime time => OfInteger(time.Ticks),
        DateTimeOffset time => OfInteger(time.UtcTicks),
        TimeSpan time => OfInteger(time.Ticks),
        TimeOnly time => OfInteger(time.Ticks),
        DateOnly date => OfInteger(date.DayNumber),
        Guid id => OfGuid(id),
        ITuple tuple => [.. Enumerable.Range(0, tuple.Length).SelectMany(place => Encode(tuple[place]))],
        int number => OfInteger(number),
        long number => OfInteger(number),
        _ => OfInteger((Int128)Convert.ToDecimal(field, CultureInfo.InvariantCulture)),
    };

    /// <summary>No stored field is longer than the limit, so the bytes beyond it change no comparison.</summary>
    public static byte[] AsBound(byte[] field) => field[..Math.Min(field.Length, BytesMax)];

    /// <summary>A bound behind all entries that begin with a field, or with the start of a text. Only an ID or more
    /// text can follow there, and neither has the byte 0xFF.</summary>
    public static byte[] Behind(byte[] bound) => [.. bound, 0xFF];

    private static byte[] OfGuid(Guid id) =>
        id.ToByteArray(bigEndian: true) is var bytes && !bytes.SequenceEqual(NullItem) && !bytes.SequenceEqual(NoField)
            ? bytes
            : throw new NotSupportedException($"the Guid {id}, which stands for null there.");

    /// <summary>UTF-8 has no byte 0xFF, so adding one frees the zero for the end.</summary>
    private static byte[] OfText(string text)
    {
        var bytes = new byte[TextKeys.Strict.GetByteCount(text) + 1];
        for (var i = TextKeys.Strict.GetBytes(text, bytes) - 1; i >= 0; i--)
        {
            bytes[i]++;
        }

        return bytes;
    }

    /// <summary>Nine bytes hold both signed and unsigned numbers.</summary>
    private static byte[] OfInteger(Int128 number)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteInt128BigEndian(bytes, number + (Int128.One << 71));
        return bytes[^IntegerBytes..].ToArray();
    }

    /// <summary>As in <see cref="double.CompareTo(double)"/>, NaN comes first, and both zeros are equal.</summary>
    private static byte[] OfReal(double number) => OfInteger(
        double.IsNaN(number) ? long.MinValue : Math.Sign(number) * BitConverter.DoubleToInt64Bits(Math.Abs(number)));

    private static byte[] OfDecimal(decimal number)
    {
        var bits = decimal.GetBits(number);
        var digits = (BigInteger)new decimal(bits[0], bits[1], bits[2], number < 0, scale: 0);
        var scaled = digits * BigInteger.Pow(10, DecimalScaleMax - number.Scale);
        return (scaled + (BigInteger.One << ((8 * DecimalBytes) - 1))).ToByteArray(isUnsigned: true, isBigEndian: true);
    }
}

/// <param name="HasNull">It is <see cref="FieldEncoding.NoField"/>, or a tuple with a null in it.</param>
internal readonly record struct EncodedField(byte[] Bytes, bool HasNull)
{
    public static EncodedField None => new([.. FieldEncoding.NoField], HasNull: true);
}
