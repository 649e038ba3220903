using System.Globalization;
using ShardedKv.Cli.Keys;

namespace ShardedKv.Cli.Import;

/// <summary>How many rows of an input are imported, with a checksum that tells whether another input begins with the
/// same rows.</summary>
internal readonly record struct ImportPosition(long Rows, uint Checksum)
{
    /// <returns>Null if the text is not what <see cref="ToString"/> writes.</returns>
    public static ImportPosition? Parse(string text) => text.Split('-') is [var count, { Length: 8 } sum]
        && long.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out var rows)
        && uint.TryParse(sum, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var checksum)
            ? new ImportPosition(rows, checksum)
            : null;

    public ImportPosition After(ImportRow row) => new(Rows + 1, ImportKey.Continue(Checksum, row.Put));

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Rows}-{Checksum:x8}");
}
