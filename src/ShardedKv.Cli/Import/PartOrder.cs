using ShardedKv.Cli.Terminal;

namespace ShardedKv.Cli.Import;

/// <summary>Checks that the rows of a large value follow each other, in order and without a gap.</summary>
internal sealed class PartOrder
{
    private const string Advice = "The rows of a large value must stay together, complete and in order";

    /// <summary>The previous row, if its value is unfinished.</summary>
    private ImportRow? _open;

    /// <exception cref="UsageException">The row cannot follow the previous one.</exception>
    public void Check(ImportRow row)
    {
        if (_open is { Part: { } before } open
            && (row.Put.Key != open.Put.Key || row.Part != (before.Offset + open.Put.Value.Length, before.Whole)))
        {
            throw Unfinished(open);
        }

        if (_open is null && row.Part is { Offset: > 0 } part)
        {
            throw row.Wrong($"begins at byte {part.Offset} of a large value. {Advice}");
        }

        _open = row.EndsValue ? null : row;
    }

    /// <exception cref="UsageException">The input ends within a large value.</exception>
    public void CheckEnd()
    {
        if (_open is { } open)
        {
            throw Unfinished(open);
        }
    }

    private static UsageException Unfinished(ImportRow row) => row.Wrong(
        $"is not followed by the part at byte {row.Part!.Value.Offset + row.Put.Value.Length} of its value. {Advice}");
}
