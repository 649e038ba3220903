namespace Hocon;

/// <summary>A value has another shape than the one that was asked for.</summary>
internal class HoconException : Exception
{
    public HoconException(string message)
        : base(message)
    {
    }

    public HoconException(string message, Exception? innerException)
        : base(message, innerException)
    {
    }
}
