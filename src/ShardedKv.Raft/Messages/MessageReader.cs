namespace ShardedKv.Raft.Messages;

/// <summary>
/// Reads what <see cref="MessageWriter"/> wrote, and throws <see cref="MessageFormatException"/> for any other input.
/// </summary>
/// <remarks>
/// This is not a protobuf reader. Raft's messages have no field tags, and each number has only one valid encoding.
/// </remarks>
internal struct MessageReader(ReadOnlyMemory<byte> input)
{
    private ReadOnlyMemory<byte> _rest = input;

    public readonly int BytesLeft => _rest.Length;

    public byte ReadByte()
    {
        if (_rest.IsEmpty)
        {
            throw new MessageFormatException("the message is truncated");
        }

        var value = _rest.Span[0];
        _rest = _rest[1..];
        return value;
    }

    public long ReadVarint()
    {
        var span = _rest.Span;
        ulong value = 0;
        for (var i = 0; i < span.Length && i < 9; i++)
        {
            value |= (ulong)(span[i] & 0x7F) << (7 * i);
            if ((span[i] & 0x80) == 0)
            {
                // Each number has only one valid encoding, so equal messages have equal bytes.
                if (i > 0 && span[i] == 0)
                {
                    throw new MessageFormatException("a number is not in its shortest encoding");
                }

                _rest = _rest[(i + 1)..];
                return (long)value;
            }
        }

        throw new MessageFormatException(span.Length < 9 ? "the message is truncated" : "a number is too long");
    }

    public LogPosition ReadPosition()
    {
        var index = new LogIndex(ReadVarint());
        return new LogPosition(index, new Term(ReadVarint()));
    }

    /// <summary>Checks that all input has been read.</summary>
    public readonly void End()
    {
        if (BytesLeft > 0)
        {
            throw new MessageFormatException($"{BytesLeft} bytes are left over");
        }
    }

    /// <returns>A slice of the input, not a copy.</returns>
    public ReadOnlyMemory<byte> ReadBytes()
    {
        var length = ReadVarint();
        if (length > _rest.Length)
        {
            throw new MessageFormatException("the message is truncated");
        }

        var bytes = _rest[..(int)length];
        _rest = _rest[(int)length..];
        return bytes;
    }
}
