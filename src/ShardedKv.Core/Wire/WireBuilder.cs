using System.Buffers;

namespace ShardedKv.Core.Wire;

/// <summary>Writes a message whose size is not worth computing first, as a <see cref="WireWriter"/> needs it.</summary>
internal sealed class WireBuilder
{
    private readonly ArrayBufferWriter<byte> bytes = new();

    public ReadOnlyMemory<byte> Written => bytes.WrittenMemory;

    public WireBuilder Number(int field, long value)
    {
        var writer = new WireWriter(bytes.GetSpan(WireWriter.SizeOfNumber(value)));
        writer.Number(field, value);
        bytes.Advance(writer.Written);
        return this;
    }

    /// <summary>Leaves out empty bytes.</summary>
    public WireBuilder Bytes(int field, ReadOnlySpan<byte> value) => value.IsEmpty ? this : Message(field, value);

    /// <summary>Writes a repeated field of messages.</summary>
    public WireBuilder Each<T>(int field, IEnumerable<T> items, Action<WireBuilder, T> write)
    {
        var inner = new WireBuilder();
        foreach (var item in items)
        {
            inner.bytes.ResetWrittenCount();
            write(inner, item);
            Message(field, inner.Written.Span);
        }

        return this;
    }

    private WireBuilder Message(int field, ReadOnlySpan<byte> content)
    {
        var writer = new WireWriter(bytes.GetSpan(WireWriter.SizeOfMessage(content.Length)));
        writer.Message(field, content.Length);
        writer.Raw(content);
        bytes.Advance(writer.Written);
        return this;
    }
}
