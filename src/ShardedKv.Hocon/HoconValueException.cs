namespace Hocon;

/// <summary>The value at <see cref="FailPath"/> is absent or cannot be read as what was asked for.</summary>
internal class HoconValueException : HoconException
{
    public HoconValueException(string message, string failPath, Exception? innerException)
        : base(message, innerException)
    {
        FailPath = failPath;
    }

    public string FailPath { get; }
}
