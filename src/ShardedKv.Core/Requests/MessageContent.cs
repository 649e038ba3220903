using System.Buffers;
using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace ShardedKv.Core.Requests;

/// <summary>Compares and prints the bytes and lists in requests and replies. A record would compare them by reference,
/// and print the names of their types.</summary>
internal static class MessageContent
{
    /// <summary>Messages end up in logs, so only the beginning of a value or a list is printed.</summary>
    private const int BytesShownMax = 32;

    private const int ItemsShownMax = 8;

    public static bool Same(ReadOnlyMemory<byte> left, ReadOnlyMemory<byte> right) =>
        left.Span.SequenceEqual(right.Span);

    public static bool Same<T>(ImmutableArray<T> left, ImmutableArray<T> right) =>
        left.AsSpan().SequenceEqual(right.AsSpan(), EqualityComparer<T>.Default);

    /// <summary>Prints a record's members as the compiler does, but leaves out those that are null.</summary>
    /// <param name="hasMembers">Whether the base type has printed any.</param>
    /// <returns>Whether there are any now.</returns>
    public static bool Print(
        StringBuilder builder, bool hasMembers, params ReadOnlySpan<(string Name, object? Value)> members)
    {
        foreach (var (name, value) in members)
        {
            if (value is not null)
            {
                var text = value is ReadOnlyMemory<byte> bytes ? TextOf(bytes.Span) : value;
                builder.Append(CultureInfo.InvariantCulture, $"{(hasMembers ? ", " : "")}{name} = {text}");
                hasMembers = true;
            }
        }

        return hasMembers;
    }

    public static string TextOf<T>(ImmutableArray<T> items) => items.AsSpan().Length switch
    {
        0 => "[]",
        <= ItemsShownMax => $"[{string.Join(", ", items)}]",
        var count => $"[{string.Join(", ", items.Take(ItemsShownMax))}, and {count - ItemsShownMax} more]",
    };

    /// <summary>UTF-8 is quoted, with invisible characters escaped. Other bytes are printed in hexadecimal.</summary>
    private static string TextOf(ReadOnlySpan<byte> value)
    {
        var isCut = value.Length > BytesShownMax;
        var shown = isCut ? value[..BytesShownMax] : value;
        Span<char> characters = stackalloc char[BytesShownMax];
        var status = Utf8.ToUtf16(
            shown, characters, out _, out var length, replaceInvalidSequences: false, isFinalBlock: !isCut);
        var text = status == OperationStatus.InvalidData
            ? $"0x{Convert.ToHexString(shown)}"
            : $"\"{QuotedText.Excerpt(new string(characters[..length]))}\"";
        return isCut ? $"{text}... ({value.Length} bytes)" : text;
    }
}
