using System.Text;
using KeraLua;

namespace AspireElection.Tests.Histories;

/// <summary>
/// Runs the store's real Lua scripts, so that the simulation does not duplicate their logic. Each script is compiled
/// once per thread.
/// </summary>
internal sealed class ScriptRunner
{
    // Lua holds a native pointer to this delegate, so the delegate must not be garbage collected and must not throw.
    private static readonly LuaFunction s_call = static state => Call(Lua.FromIntPtr(state));

    [ThreadStatic]
    private static ScriptRunner? t_runner;

    private readonly Lua _lua = new() { Encoding = Encoding.UTF8 };
    private readonly Dictionary<string, int> _scripts = [];
    private RedisData? _data;
    private Exception? _failure;

    private ScriptRunner()
    {
        // Emulate Lua 5.1, which Redis embeds.
        _lua.DoString("unpack = table.unpack _VERSION = 'Lua 5.1'");
        _lua.Register("command", s_call);
        // Lua raises an error with longjmp, which must not cross managed frames. A failed command returns nil instead.
        _lua.DoString("""
            local command = command
            local function call(...)
                local result = command(...)
                if result == nil then error('a command failed') end
                return result
            end
            redis = { call = call, pcall = call }
            """);
    }

    public static ScriptRunner ForCurrentThread => t_runner ??= new ScriptRunner();

    public object? Run(string script, RedisData data, string[] keys, string[] arguments)
    {
        _data = data;
        Push(_lua, keys);
        _lua.SetGlobal("KEYS");
        Push(_lua, arguments);
        _lua.SetGlobal("ARGV");
        if (!_scripts.TryGetValue(script, out var function))
        {
            Check(_lua.LoadString(script));
            _scripts[script] = function = _lua.Ref(LuaRegistry.Index);
        }

        _lua.RawGetInteger(LuaRegistry.Index, function);
        Check(_lua.PCall(0, 1, 0));
        var result = Pop(_lua);
        return result;
    }

    private void Check(LuaStatus status)
    {
        if (status != LuaStatus.OK)
            throw new InvalidOperationException($"A script failed: {_lua.ToString(-1)}", _failure);
    }

    private static int Call(Lua lua)
    {
        try
        {
            var words = new string[lua.GetTop()];
            for (var i = 0; i < words.Length; i++)
                words[i] = lua.ToString(i + 1, callMetamethod: false);
            Push(lua, t_runner!._data!.Execute(words[0], words[1..]));
            return 1;
        }
        catch (Exception exception)
        {
            t_runner!._failure = exception;
            return 0;
        }
    }

    private static void Push(Lua lua, object? value)
    {
        switch (value)
        {
            case null:
                lua.PushBoolean(false);
                break;
            case long number:
                lua.PushInteger(number);
                break;
            case string text:
                lua.PushString(text);
                break;
            case object?[] list:
                lua.CreateTable(list.Length, 0);
                for (var i = 0; i < list.Length; i++)
                {
                    Push(lua, list[i]);
                    lua.RawSetInteger(-2, i + 1);
                }

                break;
            default:
                throw new NotSupportedException($"A command result of type {value.GetType()} is not supported.");
        }
    }

    /// <summary>
    /// Pops a result and converts it as Redis does: numbers become integers, and arrays end at the first nil.
    /// </summary>
    private static object? Pop(Lua lua)
    {
        object? value = null;
        switch (lua.Type(-1))
        {
            case LuaType.Number:
                value = (long)lua.ToNumber(-1);
                break;
            case LuaType.String:
                value = lua.ToString(-1);
                break;
            case LuaType.Table:
                var list = new List<object?>();
                for (var i = 1; lua.RawGetInteger(-1, i) != LuaType.Nil; i++)
                    list.Add(Pop(lua));
                lua.Pop(1);
                value = list.ToArray();
                break;
        }

        lua.Pop(1);
        return value;
    }
}
