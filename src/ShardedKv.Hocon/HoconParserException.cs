namespace Hocon;

/// <summary>The text is not HOCON, or a substitution or include cannot be resolved. Lines and positions count from 1;
/// both are 0 when no place is known.</summary>
internal sealed class HoconParserException : Exception
{
    public HoconParserException()
    {
    }

    public HoconParserException(string message)
        : base(message)
    {
    }

    public HoconParserException(string message, Exception innerException)
        : base(message, innerException)
    {
    }

    internal HoconParserException(int line, int position, string message, Exception? innerException = null)
        : base($"{message.TrimEnd('.')}. At line {line}, position {position}.", innerException)
    {
        LineNumber = line;
        LinePosition = position;
    }

    public int LineNumber { get; }

    public int LinePosition { get; }
}
