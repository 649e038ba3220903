namespace Hocon.Parsing;

/// <summary>A statement that includes another text: <c>include "a.conf"</c>, where <c>file(...)</c>, <c>url(...)</c> or <c>classpath(...)</c> may stand around the name, and
/// <c>required(...)</c> around all that.</summary>
internal sealed record Inclusion(Place At, HoconCallbackType Type, string Name, bool IsRequired)
{
    private static readonly string[] Forms = ["\"", "file(", "url(", "classpath(", "required("];

    /// <summary>A plain key may be called include too.</summary>
    public static bool IsNext(Reader text) => Array.Exists(Forms, form => text.SeesWords("include", form));

    public static Inclusion Take(Reader text)
    {
        var at = text.Place;
        text.Expect("include", "");
        text.TakeBlanks();
        var isRequired = text.TryTake("required(");
        text.TakeBlanks();
        var type = text.TryTake("url(") ? HoconCallbackType.Url : text.TryTake("classpath(") ? HoconCallbackType.Resource : HoconCallbackType.File;
        var wrapped = type != HoconCallbackType.File || text.TryTake("file(");
        text.TakeBlanks();
        var name = text.TakeQuoted();
        for (var open = (isRequired ? 1 : 0) + (wrapped ? 1 : 0); open > 0; open--)
        {
            text.TakeBlanks();
            text.Expect(")", "to close the include");
        }

        return new Inclusion(at, type, name, isRequired);
    }
}
