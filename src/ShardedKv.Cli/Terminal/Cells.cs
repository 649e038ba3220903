using System.Buffers;
using System.Globalization;
using System.Text;
using ShardedKv.Core.Health;
using ShardedKv.Http.Json;
using static System.FormattableString;

namespace ShardedKv.Cli.Terminal;

/// <summary>Figures and keys as the cells of a table. A figure that is unknown is a question mark.</summary>
internal static class Cells
{
    public static string Size(long? bytes) => bytes switch
    {
        null => "?",
        < 1 << 10 => Invariant($"{bytes.Value} B"),
        < 1 << 20 => Invariant($"{bytes.Value / 1024.0:0.#} KiB"),
        < 1 << 30 => Invariant($"{bytes.Value / (double)(1 << 20):0.#} MiB"),
        _ => Invariant($"{bytes.Value / (double)(1 << 30):0.#} GiB"),
    };

    /// <summary>In its two largest units, such as 1h30m.</summary>
    public static string Time(long? milliseconds) => milliseconds is { } known ? HealthWords.Time(known) : "?";

    public static string Expiry(long? milliseconds) => milliseconds is null ? "never" : Time(milliseconds);

    public static string Number(double? number) =>
        number is { } known ? known.ToString(known < 10 ? "0.#" : "0", CultureInfo.InvariantCulture) : "?";

    /// <summary>Escaped as <c>skv keys</c> does.</summary>
    public static string Key(Utf8Text? text, Base64Bytes? base64)
    {
        var escaped = new ArrayBufferWriter<byte>();
        PrintableText.Write(escaped, BytesJson.Join(text, base64).GetValueOrDefault().Span);
        return Encoding.UTF8.GetString(escaped.WrittenSpan);
    }
}
